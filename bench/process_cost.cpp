#include "bench/process_cost.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>

#include "bench/bench.h"

namespace quorate::bench {

namespace {

constexpr unsigned tcp_established = 1;

/// A question to the kernel about its sockets, and the answers to it.
class SocketDiagnosis {
public:
    SocketDiagnosis() : socket_(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)) {
        if (socket_ < 0) throw Failed("cannot open a NETLINK_SOCK_DIAG socket");
    }
    ~SocketDiagnosis() { close(socket_); }
    SocketDiagnosis(const SocketDiagnosis&) = delete;
    SocketDiagnosis& operator=(const SocketDiagnosis&) = delete;

    void ask() {
        struct {
            nlmsghdr header;
            inet_diag_req_v2 request;
        } question{};
        question.header.nlmsg_len = sizeof question;
        question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
        question.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
        question.request.sdiag_family = AF_INET;
        question.request.sdiag_protocol = IPPROTO_TCP;
        question.request.idiag_ext = 1 << (INET_DIAG_INFO - 1);
        question.request.idiag_states = 1U << tcp_established;
        if (send(socket_, &question, sizeof question, 0) < 0) {
            throw Failed("cannot query socket statistics with NETLINK_SOCK_DIAG");
        }
    }

    /// Calls `take(inet_diag_msg, tcp_info)` for each socket.
    template <class Take>
    void read_answers(Take take) {
        alignas(nlmsghdr) char bytes[32 * 1024];
        while (true) {
            ssize_t left = recv(socket_, bytes, sizeof bytes, 0);
            if (left <= 0) throw Failed("cannot read socket statistics from NETLINK_SOCK_DIAG");
            for (auto* header = reinterpret_cast<nlmsghdr*>(bytes); NLMSG_OK(header, left);
                 header = NLMSG_NEXT(header, left)) {
                if (header->nlmsg_type == NLMSG_DONE) return;
                if (header->nlmsg_type == NLMSG_ERROR) {
                    throw Failed("cannot query socket statistics with NETLINK_SOCK_DIAG");
                }
                read_one(header, take);
            }
        }
    }

private:
    template <class Take>
    static void read_one(nlmsghdr* header, Take take) {
        const auto* about = static_cast<inet_diag_msg*>(NLMSG_DATA(header));
        auto left = static_cast<int>(header->nlmsg_len - NLMSG_LENGTH(sizeof *about));
        auto* attribute = reinterpret_cast<rtattr*>(const_cast<inet_diag_msg*>(about) + 1);
        for (; RTA_OK(attribute, left); attribute = RTA_NEXT(attribute, left)) {
            if (attribute->rta_type != INET_DIAG_INFO) continue;
            tcp_info info{};
            std::memcpy(&info, RTA_DATA(attribute),
                        std::min<std::size_t>(RTA_PAYLOAD(attribute), sizeof info));
            take(*about, info);
        }
    }

    int socket_;
};

std::int64_t running_ns(const std::filesystem::path& thread) {
    std::ifstream file(thread / "schedstat");
    std::int64_t running = 0;
    if (!(file >> running)) {
        throw Failed("cannot read CPU time from " + (thread / "schedstat").string());
    }
    return running;
}

}  // namespace

std::int64_t processor_ns(pid_t pid) {
    std::int64_t sum = 0;
    const std::string tasks = "/proc/" + std::to_string(pid) + "/task";
    for (const auto& task : std::filesystem::directory_iterator(tasks)) {
        sum += running_ns(task.path());
    }
    return sum;
}

std::int64_t main_thread_ns(pid_t pid) {
    return running_ns("/proc/" + std::to_string(pid));
}

double resident_kib(pid_t pid) {
    std::ifstream file("/proc/" + std::to_string(pid) + "/statm");
    double all = 0;
    double resident = 0;
    if (!(file >> all >> resident)) {
        throw Failed("cannot read memory usage from /proc/" + std::to_string(pid) + "/statm");
    }
    return resident * static_cast<double>(sysconf(_SC_PAGESIZE)) / 1024.0;
}

double peak_resident_kib(pid_t pid) {
    const std::string path = "/proc/" + std::to_string(pid) + "/status";
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
        if (line.starts_with("VmHWM:")) return std::stod(line.substr(line.find(':') + 1));
    }
    throw Failed("cannot read peak memory usage from " + path);
}

void reset_peak_resident(pid_t pid) {
    const std::string path = "/proc/" + std::to_string(pid) + "/clear_refs";
    std::ofstream file(path);
    if (!(file << "5" << std::flush)) throw Failed("cannot reset peak memory usage in " + path);
}

SegmentCounts segments_sent_to(const std::vector<Port>& ports) {
    SocketDiagnosis diagnosis;
    diagnosis.ask();
    SegmentCounts counts;
    diagnosis.read_answers([&](const inet_diag_msg& about, const tcp_info& info) {
        const Port to = ntohs(about.id.idiag_dport);
        if (std::find(ports.begin(), ports.end(), to) != ports.end()) {
            counts[{about.id.idiag_cookie[0], about.id.idiag_cookie[1]}] = info.tcpi_data_segs_out;
        }
    });
    return counts;
}

std::uint64_t datagrams_sent() {
    std::ifstream counters("/proc/net/snmp");
    // The first line with this label names the columns, of which OutDatagrams is the fourth.
    int labels = 0;
    for (std::string word; labels < 2 && counters >> word;) labels += word == "Udp:" ? 1 : 0;
    std::uint64_t value = 0;
    for (int column = 0; column < 4; ++column) counters >> value;
    if (!counters) throw Failed("cannot read the UDP counters in /proc/net/snmp");
    return value;
}

}  // namespace quorate::bench
