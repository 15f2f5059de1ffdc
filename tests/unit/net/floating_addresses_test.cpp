#include "net/addresses/floating_addresses.h"

#include <gtest/gtest.h>

namespace quorate::net {
namespace {

using namespace std::chrono_literals;

class Floating : public testing::Test {
protected:
    static SocketAddress parse(const std::string& host) {
        return numeric_address({host, 0}).value_or(SocketAddress{});
    }
    AssignedAddress assign(const std::string& host, unsigned prefix, bool dynamic = false) {
        return {.address = parse(host),
                .interface = 2,
                .prefix_length = prefix,
                .dynamic = dynamic,
                .created = ++created_};
    }
    std::string own_for(const AssignedAddress& chosen,
                        SelectedBy by = SelectedBy::interface) const {
        const auto own = floating_.own_for(chosen.address, by);
        return own ? own->host() : "waits";
    }

    std::uint32_t created_ = 0;
    FloatingAddresses floating_;
    const AssignedAddress own_ = assign("10.0.0.1", 24);
    const AssignedAddress service_ = assign("10.0.0.9", 24);
};

TEST_F(Floating, AServiceAddressIsAdvertisedOnlyOnceTheHostAddressIsGoneForThreeSeconds) {
    floating_.update({service_, own_}, 0s);
    EXPECT_EQ(own_for(service_), "10.0.0.1");
    floating_.update({service_}, 10s);
    floating_.update({service_}, 12s);
    EXPECT_EQ(own_for(service_), "waits");
    EXPECT_TRUE(floating_.waits());
    floating_.update({service_}, 13s);
    EXPECT_EQ(own_for(service_), "10.0.0.9");
    EXPECT_FALSE(floating_.waits());
    floating_.update({service_, assign("10.0.0.1", 24)}, 60s);
    EXPECT_EQ(own_for(service_), "10.0.0.1");
}

TEST_F(Floating, AnAddressOnAnEmptyInterfaceIsUsedUntilTheOriginalAddressReturns) {
    floating_.update({own_}, 0s);
    floating_.update({}, 1s);
    floating_.update({service_}, 2s);
    EXPECT_EQ(own_for(service_), "10.0.0.9");
    floating_.update({service_, assign("10.0.0.1", 24)}, 3s);
    EXPECT_EQ(own_for(service_), "10.0.0.1");
    floating_.update({service_}, 4s);
    EXPECT_EQ(own_for(service_), "waits");
}

TEST_F(Floating, ANewDhcpAddressReplacesTheOldHostAddressWithOrWithoutOverlap) {
    const AssignedAddress lease = assign("10.0.0.77", 24, true);
    for (const bool overlaps : {true, false}) {
        floating_ = {};
        floating_.update({own_, service_}, 0s);
        floating_.update(overlaps ? std::vector{own_, service_, lease} : std::vector{service_}, 1s);
        floating_.update({service_, lease}, 60s);
        EXPECT_EQ(own_for(service_), "10.0.0.77") << overlaps;
        EXPECT_EQ(own_for(lease), "10.0.0.77") << overlaps;
    }
}

TEST_F(Floating, AfterStaticRenumberingTheNewHostAddressIsPreferredToAServiceAddress) {
    const AssignedAddress renumbered = assign("10.0.0.77", 24);
    floating_.update({own_, renumbered}, 0s);
    floating_.update({renumbered}, 1s);
    floating_.update({renumbered, service_}, 60s);
    EXPECT_EQ(own_for(service_), "10.0.0.77");
}

TEST_F(Floating, ASlash32AddressCountsAsFloatingEvenIfOlderAndInAnotherSubnet) {
    const AssignedAddress host_only = assign("192.0.2.9", 32);
    floating_.update({host_only, assign("10.0.0.1", 24)}, 0s);
    EXPECT_EQ(own_for(host_only), "10.0.0.1");
}

TEST_F(Floating, ARoutesSourceAddressIsReplacedOnlyByAHostAddressInTheSameSubnet) {
    const AssignedAddress tunnel = assign("192.0.2.9", 32);
    const AssignedAddress in_subnet = assign("10.0.0.10", 32);
    floating_.update({own_, tunnel, in_subnet}, 0s);
    EXPECT_EQ(own_for(tunnel, SelectedBy::route), "192.0.2.9");
    EXPECT_EQ(own_for(in_subnet, SelectedBy::route), "10.0.0.1");
    floating_.update({tunnel}, 1s);
    EXPECT_EQ(own_for(tunnel, SelectedBy::route), "waits");
}

TEST_F(Floating, AddressesInOtherSubnetsOrOnOtherInterfacesDoNotCountAsFloating) {
    const AssignedAddress first = assign("10.1.0.1", 25);
    const AssignedAddress next_subnet = assign("10.1.0.129", 25);
    AssignedAddress elsewhere = assign("10.1.0.2", 25);
    elsewhere.interface = 3;
    floating_.update({first, next_subnet, elsewhere}, 0s);
    EXPECT_EQ(own_for(next_subnet), "10.1.0.129");
    EXPECT_EQ(own_for(elsewhere), "10.1.0.2");
}

TEST_F(Floating, TheOldestIpv6AddressIsAdvertisedUnlessItIsDeprecated) {
    AssignedAddress first = assign("fd00::1", 64);
    const AssignedAddress second = assign("fd00::9", 64);
    floating_.update({first, second}, 0s);
    EXPECT_EQ(own_for(second), "fd00::1");
    first.deprecated = true;
    floating_.update({first, second}, 1s);
    EXPECT_EQ(own_for(second), "fd00::9");
}

}  // namespace
}  // namespace quorate::net
