// Runs the basic operations of Apache's C client library against a server.
//
//   zookeeper_c_client HOST:PORT
#include <zookeeper/zookeeper.h>

#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <string>

namespace {

std::mutex mutex;
std::condition_variable changed;
bool is_connected = false;
std::string told_of;

void expect(bool holds, const char* what) {
    if (holds) return;
    std::fprintf(stderr, "not so: %s\n", what);
    std::exit(1);
}

void watch(zhandle_t*, int type, int state, const char* path, void*) {
    const std::lock_guard lock(mutex);
    if (type == ZOO_SESSION_EVENT) {
        is_connected = state == ZOO_CONNECTED_STATE;
    } else {
        told_of = path;
    }
    changed.notify_all();
}

template <class Condition>
void await(Condition condition, const char* what) {
    std::unique_lock lock(mutex);
    expect(changed.wait_for(lock, std::chrono::seconds(60), condition), what);
}

}  // namespace

int main(int count, char** arguments) {
    expect(count == 2, "one argument names the server");
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    zhandle_t* const client = zookeeper_init(arguments[1], watch, 10'000, nullptr, nullptr, 0);
    expect(client != nullptr, "there is a client");
    await([] { return is_connected; }, "it connects");
    char path[100];
    expect(zoo_create(client, "/c", "1", 1, &ZOO_OPEN_ACL_UNSAFE, 0, path, sizeof path) == ZOK,
           "a node is made");
    expect(zoo_create(client, "/c/n-", nullptr, -1, &ZOO_OPEN_ACL_UNSAFE,
                      ZOO_EPHEMERAL | ZOO_SEQUENCE, path, sizeof path) == ZOK,
           "a numbered one that goes with the session is made");
    expect(std::strcmp(path, "/c/n-0000000000") == 0, "it has its number");
    char data[10];
    int length = sizeof data;
    Stat stat{};
    expect(zoo_get(client, "/c", 1, data, &length, &stat) == ZOK && length == 1 && data[0] == '1',
           "its data is read");
    expect(zoo_set(client, "/c", "2", 1, stat.version) == ZOK, "it is changed");
    await([] { return told_of == "/c"; }, "who watches is told");
    expect(zoo_set(client, "/c", "3", 1, stat.version) == ZBADVERSION, "an old version is refused");
    String_vector names{};
    expect(zoo_get_children(client, "/c", 0, &names) == ZOK && names.count == 1,
           "children are listed");
    deallocate_String_vector(&names);
    zoo_op_t changes[2];
    zoo_op_result_t results[2];
    zoo_delete_op_init(&changes[0], path, -1);
    zoo_delete_op_init(&changes[1], "/c", -1);
    expect(zoo_multi(client, 2, changes, results) == ZOK, "several changes are done together");
    expect(zoo_exists(client, "/c", 0, &stat) == ZNONODE, "then it is gone");
    expect(zookeeper_close(client) == ZOK, "it closes its session");
    return 0;
}
