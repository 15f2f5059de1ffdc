// Helper programs that the tests run under `quorate run`, and a simulated device for them to write
// to. The first argument selects one. The device reports on stdout, and the others on stderr.
#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace {

using Arguments = std::vector<std::string>;

void report(const std::string& line) {
    std::fputs((line + '\n').c_str(), stderr);
}

/// `attributes`: prints the inherited process attributes, between the lines "<" and ">".
int print_attributes() {
    sched_param scheduling{};
    sched_getparam(0, &scheduling);
    std::string all = "<\npolicy " + std::to_string(sched_getscheduler(0)) + " priority " +
                      std::to_string(scheduling.sched_priority) + " nice " +
                      std::to_string(getpriority(PRIO_PROCESS, 0)) + "\nioprio " +
                      std::to_string(syscall(SYS_ioprio_get, 1, 0)) + " slack " +
                      std::to_string(prctl(PR_GET_TIMERSLACK)) + " in " +
                      std::filesystem::current_path().string() + "\ndescriptors";
    for (int number = 0; number < 256; ++number) {
        if (fcntl(number, F_GETFD) >= 0) all += ' ' + std::to_string(number);
    }
    all += '\n';
    for (const std::string file : {"status", "limits", "oom_score_adj", "personality"}) {
        std::ifstream lines("/proc/self/" + file);
        for (std::string line; std::getline(lines, line);) {
            bool wanted = file != "status";
            for (const char* key : {"Umask", "SigBlk", "SigIgn", "Cap", "NoNewPrivs", "Cpus_"})
                wanted |= line.rfind(key, 0) == 0;
            if (wanted) all += line + '\n';
        }
    }
    const char* listener = std::getenv("LISTEN_PID");
    if (listener != nullptr && listener == std::to_string(getpid())) all += "socket-activated\n";
    report(all + ">");
    return 0;
}

/// `spin PRIORITY FILE`: busy-polls under SCHED_FIFO for at most 2 s. Writes the times of the first
/// and last iteration to FILE, in nanoseconds.
int spin(const Arguments& arguments) {
    const int file = open(arguments.at(2).c_str(), O_RDWR | O_CREAT | O_EXCL, 0600);
    if (file < 0 || ftruncate(file, 16) != 0) return pause();  // only the first start spins
    auto* times = static_cast<volatile std::int64_t*>(
        mmap(nullptr, 16, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0));
    const auto now = [] { return std::chrono::steady_clock::now().time_since_epoch().count(); };
    times[1] = 0;
    const sched_param priority{std::stoi(arguments.at(1))};
    if (sched_setscheduler(0, SCHED_FIFO, &priority) != 0) return 1;
    times[0] = now();
    while (times[1] - times[0] < 2'000'000'000) times[1] = now();
    return 0;
}

/// `notify STEP...`: sends each KEY=VALUE step to NOTIFY_SOCKET. A numeric step sleeps for that
/// many milliseconds.
int notify(const Arguments& arguments) {
    const char* variable = std::getenv("NOTIFY_SOCKET");
    const std::string name = variable != nullptr ? variable : "@";
    sockaddr_un to{AF_UNIX, {}};
    name.copy(to.sun_path + 1, name.size() - 1, 1);
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    const int line = socket(AF_UNIX, SOCK_DGRAM, 0);
    for (const std::string& step : Arguments(arguments.begin() + 1, arguments.end())) {
        if (step.find('=') == std::string::npos) {
            poll(nullptr, 0, std::stoi(step));
        } else {
            sendto(line, step.data(), step.size(), 0, reinterpret_cast<sockaddr*>(&to), size);
        }
    }
    return 0;
}

/// `daemon`: sends watchdog keepalives through libsystemd forever. Returns 77 if the library is
/// missing, and 1 if the watchdog is disabled.
int feed_with_libsystemd() {
    void* library = dlopen("libsystemd.so.0", RTLD_NOW);
    if (library == nullptr) return 77;
    auto* enabled =
        reinterpret_cast<int (*)(int, std::uint64_t*)>(dlsym(library, "sd_watchdog_enabled"));
    auto* send = reinterpret_cast<int (*)(int, const char*)>(dlsym(library, "sd_notify"));
    std::uint64_t interval = 0;
    if (enabled(0, &interval) <= 0) return 1;
    while (true) {
        send(0, "WATCHDOG=1");
        poll(nullptr, 0, 50);
    }
}

sockaddr_in address_of(const std::string& host, int port) {
    return {AF_INET, htons(port), {inet_addr(host.c_str())}, {}};
}

/// `device HOST`: accepts one TCP connection, and waits for a line on stdin. Then it drains the
/// connection, and prints the byte count and whether the connection was closed or reset.
int be_device(const Arguments& arguments) {
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address = address_of(arguments.at(1), 0);
    auto* any = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    if (bind(listener, any, size) != 0 || listen(listener, 1) != 0) return 1;
    getsockname(listener, any, &size);
    std::printf("%d\n", ntohs(address.sin_port));
    std::fflush(stdout);
    const int peer = accept(listener, nullptr, nullptr);
    std::getchar();
    const int one = 1;  // TCP keepalive detects a reset even if the RST packet was lost
    setsockopt(peer, IPPROTO_TCP, TCP_KEEPIDLE, &one, sizeof one);
    setsockopt(peer, IPPROTO_TCP, TCP_KEEPINTVL, &one, sizeof one);
    setsockopt(peer, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
    std::array<char, 65536> bytes{};
    ssize_t total = 0;
    ssize_t count = 0;
    while ((count = read(peer, bytes.data(), bytes.size())) > 0) total += count;
    std::printf("%zd bytes, %s\n", total, count == 0 ? "closed" : "reset");
    return 0;
}

/// `controller HOST PORT THEN`: on SIGUSR1, writes to the device until the socket buffer is full.
/// THEN selects the next step: stay (keep running), close (the socket), crash or hang.
int be_controller(const Arguments& arguments) {
    sigset_t wanted;
    sigemptyset(&wanted);
    sigaddset(&wanted, SIGUSR1);
    sigprocmask(SIG_BLOCK, &wanted, nullptr);
    const int device = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address = address_of(arguments.at(1), std::stoi(arguments.at(2)));
    if (connect(device, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) return 1;
    report("connected as " + std::to_string(getpid()) + '.');
    const char* lines = std::getenv("QUORATE_FD");
    std::array<pollfd, 2> all{{{signalfd(-1, &wanted, 0), POLLIN, 0},
                               {lines != nullptr ? std::atoi(lines) : -1, POLLIN, 0}}};
    std::array<char, 4096> bytes{};
    const std::string& then = arguments.at(3);
    while (poll(all.data(), all.size(), -1) > 0) {
        const bool writes = all[0].revents != 0;
        if (read(all[writes ? 0 : 1].fd, bytes.data(), bytes.size()) <= 0) return 1;
        if (!writes) continue;
        ssize_t total = 0;
        for (ssize_t count = 0; count >= 0; count = send(device, &bytes, 4096, MSG_DONTWAIT))
            total += count;
        report("wrote " + std::to_string(total) + " bytes");
        if (then == "close") close(device);
        if (then == "crash") raise(SIGKILL);
        if (then == "hang") notify({"notify", "WATCHDOG=trigger"});
    }
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    const Arguments arguments(argv + 1, argv + argc);
    const std::string& what = arguments.at(0);
    if (what == "attributes") return print_attributes();
    if (what == "spin") return spin(arguments);
    if (what == "notify") return notify(arguments);
    if (what == "daemon") return feed_with_libsystemd();
    if (what == "device") return be_device(arguments);
    if (what == "controller") return be_controller(arguments);
    return 64;
}
