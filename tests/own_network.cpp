// Moves a test program, and the processes that it starts, into a network namespace of its own.
//
// Members keep dialling the ports of peers that have exited. On a shared loopback, the kernel may
// give such a port to a member of a parallel test, which then joins the wrong test's group.
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace quorate::tests {
namespace {

class OwnNetwork : public testing::Environment {
public:
    void SetUp() override {
        // Without CAP_SYS_ADMIN the tests stay on the host's network. A user namespace would grant
        // it, but would also change the privileges that some tests examine.
        if (unshare(CLONE_NEWNET) != 0) return;
        const int control = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        ifreq loopback{};
        std::strcpy(loopback.ifr_name, "lo");
        loopback.ifr_flags = IFF_UP;
        EXPECT_EQ(ioctl(control, SIOCSIFFLAGS, &loopback), 0)
            << "cannot enable the loopback interface: " << std::strerror(errno);
        close(control);
    }
};

[[maybe_unused]] const auto* const own_network = testing::AddGlobalTestEnvironment(new OwnNetwork);

}  // namespace
}  // namespace quorate::tests
