// Moves a test program, and the processes that it starts, into a network namespace of its own.
//
// Members keep dialling the ports of peers that have exited. On a shared loopback, the kernel may
// give such a port to a member of a parallel test, which then joins the wrong test's group.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace quorate::tests {
namespace {

bool has_net_admin() {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3]{};
    return syscall(SYS_capget, &header, sets) == 0 &&
           (sets[CAP_TO_INDEX(CAP_NET_ADMIN)].effective & CAP_TO_MASK(CAP_NET_ADMIN)) != 0;
}

/// Enables the loopback interface and gives it a second address, outside 127.0.0.0/8, so that
/// tests of the host's own address have one to find. Returns false and sets errno on failure.
bool configure_loopback(int control) {
    ifreq request{};
    std::strcpy(request.ifr_name, "lo");
    request.ifr_flags = IFF_UP;
    if (ioctl(control, SIOCSIFFLAGS, &request) != 0) return false;

    std::strcpy(request.ifr_name, "lo:1");
    const auto set = [&](unsigned long field, const char* value) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = inet_addr(value);
        std::memcpy(&request.ifr_addr, &address, sizeof address);
        return ioctl(control, field, &request) == 0;
    };
    return set(SIOCSIFADDR, "198.18.0.1") && set(SIOCSIFNETMASK, "255.255.255.255");
}

class OwnNetwork : public testing::Environment {
public:
    void SetUp() override {
        // Without CAP_NET_ADMIN and CAP_SYS_ADMIN the tests stay on the host's network. A user
        // namespace would grant both, but would change the privileges that some tests examine.
        if (!has_net_admin() || unshare(CLONE_NEWNET) != 0) return;
        const int control = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        ASSERT_TRUE(configure_loopback(control))
            << "cannot configure the loopback interface: " << std::strerror(errno);
        close(control);
    }
};

[[maybe_unused]] const auto* const own_network = testing::AddGlobalTestEnvironment(new OwnNetwork);

}  // namespace
}  // namespace quorate::tests
