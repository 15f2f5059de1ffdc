#include "lans.h"

#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <system_error>
#include <thread>

namespace quorate::netns {

namespace {

std::string output_of(const std::string& command) {
    FILE* shell = popen(("exec 2>&1; " + command).c_str(), "re");
    if (shell == nullptr) throw std::runtime_error("cannot start a shell for `" + command + '`');
    std::string output;
    for (int byte = 0; (byte = std::fgetc(shell)) != EOF;) output += static_cast<char>(byte);
    if (output.ends_with('\n')) output.pop_back();
    if (pclose(shell) != 0) throw std::runtime_error('`' + command + "` failed: " + output);
    return output;
}

void configure(const std::string& space, const std::vector<std::string>& ip_commands) {
    std::string command = "printf '%s\\n'";
    for (const std::string& each : ip_commands) command += " '" + each + "'";
    output_of(command + " | ip -n " + space + " -batch -");
}

std::string bridge_name(std::size_t lan) {
    return "lan" + std::to_string(lan);
}

std::string port_name(std::size_t host, std::size_t lan) {
    return bridge_name(lan) + '-' + std::to_string(host);
}

std::string lan_address(std::size_t lan, std::size_t last_byte) {
    return "10.97." + std::to_string(lan) + '.' + std::to_string(last_byte);
}

int open_socket_in(const std::string& space) {
    int result = -1;
    std::thread([&] {
        const int handle = open(("/run/netns/" + space).c_str(), O_RDONLY | O_CLOEXEC);
        if (handle < 0) return;
        if (setns(handle, CLONE_NEWNET) == 0) {
            result = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        }
        close(handle);
    }).join();
    if (result < 0) throw std::runtime_error("cannot open a socket in namespace " + space);
    return result;
}

}  // namespace

std::optional<std::string> Lans::why_not() {
    if (geteuid() != 0) return "creating network namespaces requires root";
    if (std::system("{ command -v ip && command -v tc && command -v nft; } >/dev/null") != 0) {
        return "ip, tc or nft is not on the PATH: install iproute2 and nftables";
    }
    try {
        Lans(1, 1).drop({random_loss(1)});
    } catch (const std::runtime_error& error) {
        return std::string("cannot create a filtering bridge in a network namespace: ") +
               error.what();
    }
    return std::nullopt;
}

Lans::Lans(std::size_t hosts, std::size_t lans, bool has_cables) : hosts_(hosts), lans_(lans) {
    static int instances = 0;
    prefix_ = "quorate-" + std::to_string(getpid()) + "-lans" + std::to_string(++instances) + '-';
    try {
        create(has_cables);
    } catch (...) {
        remove();
        throw;
    }
}

Lans::~Lans() {
    close(switch_socket_);
    remove();
}

void Lans::create(bool has_cables) {
    output_of("ip netns add " + switch_space());
    for (std::size_t host = 0; host < hosts_; ++host) output_of("ip netns add " + space(host));
    for (std::size_t lan = 0; lan < lans_; ++lan) {
        const std::string device = "eth" + std::to_string(lan);
        std::vector<std::string> links{"link add " + bridge_name(lan) + " up type bridge"};
        std::vector<std::pair<std::string, std::string>> ends;
        for (std::size_t host = 0; host < hosts_; ++host) {
            if (has_cables && lan == 0) {
                const auto& [tap, port] =
                    ends.emplace_back("tap" + std::to_string(host), port_name(host, lan));
                links.push_back("link set " + port + " up master " + bridge_name(lan));
                links.push_back("link set " + tap + " netns " + space(host) + " name eth0");
                continue;
            }
            links.push_back("link add " + port_name(host, lan) + " up master " + bridge_name(lan) +
                            " type veth peer name " + device + " netns " + space(host));
        }
        if (!ends.empty()) cables_.emplace(switch_space(), ends);
        configure(switch_space(), links);
        for (std::size_t host = 0; host < hosts_; ++host) {
            configure(space(host),
                      {"link set lo up", "link set " + device + " gso_max_segs 1 up",
                       "address add " + lan_address(lan, host + 1) + "/24 dev " + device,
                       "route replace " + lan_address(lan, 0) + "/24 congctl cubic dev " + device});
        }
    }
    switch_socket_ = open_socket_in(switch_space());
}

void Lans::remove() noexcept {
    cables_.reset();
    std::string command = "printf 'netns delete %s\\n' " + switch_space();
    for (std::size_t host = 0; host < hosts_; ++host) command += ' ' + space(host);
    // After a failed create(), some of the namespaces do not exist.
    [[maybe_unused]] const int status =
        std::system((command + " | ip -force -batch - 2>/dev/null").c_str());
}

std::string Lans::endpoint(std::size_t host, std::size_t lan) {
    return "tcp://" + lan_address(lan, host + 1) + ":5600";
}

std::string Lans::run(std::size_t host, const std::string& command) const {
    return output_of("ip netns exec " + space(host) + ' ' + command);
}

std::string Lans::random_loss(double percent) {
    return "numgen random mod 1000000 < " + std::to_string(std::lround(percent * 10'000));
}

std::string Lans::whole_lan(std::size_t lan) {
    return "iifname \"" + bridge_name(lan) + "-*\"";
}

void Lans::drop(const std::vector<std::string>& matches) {
    std::string rules;
    for (const std::string& match : matches) rules += match + " drop; ";
    output_of("ip netns exec " + switch_space() +
              " nft 'flush ruleset; table bridge faults { chain drops { "
              "type filter hook forward priority 0; " +
              rules + "}; }'");
}

void Lans::black_out(std::size_t lan, std::chrono::milliseconds length) {
    const auto set_flags = [&](short flags) {
        ifreq request{};
        bridge_name(lan).copy(request.ifr_name, IFNAMSIZ - 1);
        request.ifr_flags = flags;
        if (ioctl(switch_socket_, SIOCSIFFLAGS, &request) != 0) {
            throw std::system_error(errno, std::generic_category(), "cannot switch the bridge");
        }
    };
    set_flags(0);
    std::this_thread::sleep_for(length);
    set_flags(IFF_UP);
}

void Lans::set_carrier(std::size_t host, std::size_t lan, bool present) {
    configure(switch_space(), {"link set " + port_name(host, lan) + (present ? " up" : " down")});
}

void Lans::limit_rate(std::size_t host, std::size_t lan, int kbit_per_second,
                      std::chrono::milliseconds queue) {
    const std::string add = " qdisc add root dev ";
    const std::string bucket = " tbf latency " + std::to_string(queue.count()) + "ms burst " +
                               std::to_string(std::max(3200, kbit_per_second / 8)) + " rate " +
                               std::to_string(kbit_per_second) + "kbit";
    output_of("tc -n " + switch_space() + add + port_name(host, lan) + bucket);
    output_of("tc -n " + space(host) + add + "eth" + std::to_string(lan) + bucket);
}

std::uint64_t Lans::received_bytes(std::size_t host, std::size_t lan) const {
    return std::stoull(
        run(host, "cat /sys/class/net/eth" + std::to_string(lan) + "/statistics/rx_bytes"));
}

}  // namespace quorate::netns
