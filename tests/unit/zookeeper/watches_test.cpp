// The watch events that clients receive.
#include "tests/unit/zookeeper/caller.h"

namespace quorate::zookeeper {
namespace {

struct Told {
    Event event;
    std::string path;
    bool operator==(const Told&) const = default;
};
std::ostream& operator<<(std::ostream& out, const Told& told) {
    return out << static_cast<int>(told.event) << ' ' << told.path;
}

struct ZooKeeperWatches : testing::Test {
    ZooKeeperWatches() {
        caller.greet();
        other.greet();
    }
    /// Returns the watch events received so far, and discards responses.
    std::vector<Told> told() {
        std::vector<Told> all;
        while (caller.has_more()) {
            const Heard heard = caller.next();
            if (heard.xid != event_xid) continue;
            RecordReader reader(heard.body);
            const auto event = static_cast<Event>(reader.number());
            reader.number();
            all.push_back({event, std::string(reader.string())});
        }
        return all;
    }
    void add_watch(std::string_view path, std::int32_t mode) {
        std::string body;
        RecordWriter writer(body);
        writer.bytes(path);
        writer.number(mode);
        EXPECT_EQ(caller.call(Operation::add_watch, body).code, Code::ok);
    }
    /// The protocol's WatcherType.
    enum Type : std::int32_t { children = 1, data, any, persistent, recursive };
    Code check_watch(std::string_view path, std::int32_t type) {
        return caller.call(Operation::check_watches, remove_body(path, type)).code;
    }
    Code remove_watch(std::string_view path, std::int32_t type) {
        return caller.call(Operation::remove_watches, remove_body(path, type)).code;
    }
    void set_watch(std::string_view path, Type type) {
        if (type >= persistent) return add_watch(path, type - persistent);
        const Operation read = type == data ? Operation::get_data : Operation::get_children;
        EXPECT_EQ(caller.call(read, path_body(path, true)).code, Code::ok);
    }
    /// Restores a data watch, an exists watch and a child watch on `path`, as seen at zxid 0.
    void restore_watches(std::string_view path) {
        std::string body;
        RecordWriter writer(body);
        writer.long_number(0);
        for (int list = 0; list < 3; ++list) {
            writer.number(1);
            writer.bytes(path);
        }
        caller.ask(Operation::set_watches, body);
    }

    Plant plant;
    Caller caller{plant};
    Caller other{plant};
};

TEST_F(ZooKeeperWatches, OneShotWatchFiresOnce) {
    caller.call(Operation::exists, path_body("/a", true));
    other.call(Operation::create, create_body("/a"));
    other.call(Operation::set_data, set_body("/a", "1"));
    EXPECT_EQ(told(), (std::vector<Told>{{Event::created, "/a"}}));
}

TEST_F(ZooKeeperWatches, ChildWatchFiresOnANewChildButNotOnNewData) {
    caller.call(Operation::get_children, path_body("/", true));
    other.call(Operation::set_data, set_body("/", "1"));
    EXPECT_TRUE(told().empty());
    other.call(Operation::create, create_body("/a"));
    EXPECT_EQ(told(), (std::vector<Told>{{Event::children_changed, "/"}}));
}

TEST_F(ZooKeeperWatches, PersistentWatchFiresRepeatedly) {
    add_watch("/a", 0);
    other.call(Operation::create, create_body("/a"));
    other.call(Operation::create, create_body("/a/b"));
    other.call(Operation::set_data, set_body("/a/b", "1"));
    other.call(Operation::remove, remove_body("/a/b"));
    EXPECT_EQ(told(), (std::vector<Told>{{Event::created, "/a"},
                                         {Event::children_changed, "/a"},
                                         {Event::children_changed, "/a"}}));
}

TEST_F(ZooKeeperWatches, RecursiveWatchFiresForDescendants) {
    add_watch("/a", 1);
    other.call(Operation::create, create_body("/a"));
    other.call(Operation::create, create_body("/a/b"));
    other.call(Operation::set_data, set_body("/a/b", "1"));
    other.call(Operation::remove, remove_body("/a/b"));
    EXPECT_EQ(told(), (std::vector<Told>{{Event::created, "/a"},
                                         {Event::created, "/a/b"},
                                         {Event::data_changed, "/a/b"},
                                         {Event::removed, "/a/b"}}));
}

TEST_F(ZooKeeperWatches, EachTypeIsCheckedAndRemovedOnItsOwn) {
    other.call(Operation::create, create_body("/a"));
    const auto types = {children, data, persistent, recursive};
    for (const Type removed : types) {
        for (const Type type : types) set_watch("/a", type);
        EXPECT_EQ(remove_watch("/a", removed), Code::ok);
        EXPECT_EQ(remove_watch("/a", removed), Code::no_watch);
        for (const Type type : types) {
            EXPECT_EQ(check_watch("/a", type), type == removed ? Code::no_watch : Code::ok)
                << "type " << type << " after the removal of " << removed;
        }
        EXPECT_EQ(remove_watch("/a", any), Code::ok);
        EXPECT_EQ(check_watch("/a", any), Code::no_watch);
    }
    for (const std::int32_t unknown : {0, 6}) {
        EXPECT_EQ(remove_watch("/a", unknown), Code::unreadable);
    }
}

TEST_F(ZooKeeperWatches, PersistentWatchOutlastsTheRemovalOfOtherTypes) {
    other.call(Operation::create, create_body("/a"));
    set_watch("/a", persistent);
    for (const Type type : {children, data, recursive}) {
        set_watch("/a", type);
        remove_watch("/a", type);
    }
    other.call(Operation::set_data, set_body("/a", "1"));
    other.call(Operation::create, create_body("/a/b"));
    EXPECT_EQ(told(),
              (std::vector<Told>{{Event::data_changed, "/a"}, {Event::children_changed, "/a"}}));
}

TEST_F(ZooKeeperWatches, RecursiveWatchOutlastsTheRemovalOfOtherTypes) {
    other.call(Operation::create, create_body("/a"));
    set_watch("/a", recursive);
    for (const Type type : {children, data, persistent}) {
        set_watch("/a", type);
        remove_watch("/a", type);
    }
    other.call(Operation::create, create_body("/a/b"));
    other.call(Operation::remove, remove_body("/a/b"));
    EXPECT_EQ(told(), (std::vector<Told>{{Event::created, "/a/b"}, {Event::removed, "/a/b"}}));
    EXPECT_EQ(remove_watch("/a", recursive), Code::ok);
    other.call(Operation::create, create_body("/a/b"));
    EXPECT_TRUE(told().empty());
}

TEST_F(ZooKeeperWatches, EventCarriesTheZxidOfItsChangeUnlessTheChangeWasMissed) {
    set_watch("/a", persistent);
    const std::int64_t created_at = other.call(Operation::create, create_body("/a")).zxid;
    other.call(Operation::create, create_body("/b"));
    EXPECT_EQ(caller.next().zxid, created_at);
    restore_watches("/b");
    const Heard missed = caller.next();
    EXPECT_EQ(missed.xid, event_xid);
    EXPECT_EQ(missed.zxid, -1);
}

TEST_F(ZooKeeperWatches, SetWatchesReportsNoChangeWithoutReadPermission) {
    other.call(Operation::create, create_body("/open"));
    other.call(Operation::create, create_body("/secret", "", 0, "digest", "ann:abc"));
    restore_watches("/open");
    EXPECT_EQ(told().size(), 3u);
    restore_watches("/secret");
    EXPECT_TRUE(told().empty());
}

TEST_F(ZooKeeperWatches, SetWatchesReportsMissedChanges) {
    for (const char* path : {"/changed", "/same", "/gone"}) {
        other.call(Operation::create, create_body(path));
    }
    const auto seen = caller.call(Operation::exists, path_body("/")).zxid;
    other.call(Operation::set_data, set_body("/changed", "1"));
    other.call(Operation::remove, remove_body("/gone"));
    std::string body;
    RecordWriter writer(body);
    writer.long_number(seen);
    writer.number(3);
    for (const char* path : {"/changed", "/same", "/gone"}) writer.bytes(path);
    writer.number(0);
    writer.number(0);
    caller.ask(Operation::set_watches, body);
    plant.turn();
    EXPECT_EQ(told(),
              (std::vector<Told>{{Event::data_changed, "/changed"}, {Event::removed, "/gone"}}));
    other.call(Operation::set_data, set_body("/same", "1"));
    EXPECT_EQ(told(), (std::vector<Told>{{Event::data_changed, "/same"}}));
}

TEST_F(ZooKeeperWatches, DoNotFireWithoutReadPermission) {
    other.call(Operation::create, create_body("/secret"));
    add_watch("/secret", 0);
    constexpr std::int32_t all_but_reading = 30;
    std::string hidden;
    RecordWriter writer(hidden);
    writer.bytes("/secret");
    writer.number(1);
    writer.number(all_but_reading);
    writer.bytes("world");
    writer.bytes("anyone");
    writer.number(-1);
    EXPECT_EQ(other.call(Operation::set_access, hidden).code, Code::ok);
    other.call(Operation::set_data, set_body("/secret", "1"));
    EXPECT_TRUE(told().empty());
}

TEST_F(ZooKeeperWatches, WatchersAreDisconnectedIfTheServerMissedChanges) {
    caller.call(Operation::exists, path_body("/a", true));
    plant.store.has_lists = false;
    plant.turn();
    EXPECT_TRUE(caller.is_over());
    EXPECT_FALSE(other.is_over()) << "it watches nothing";
}

}  // namespace
}  // namespace quorate::zookeeper
