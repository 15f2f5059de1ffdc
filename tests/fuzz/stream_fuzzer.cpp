// Fuzzes a member's unencrypted port with ZeroMQ's wire protocol and arbitrary bytes.
#include <algorithm>

#include "net/security/null_mechanism.h"
#include "tests/fuzz/heard_stream.h"

namespace quorate::fuzz {
namespace {

HeardStream hear(std::string_view bytes, std::size_t piece, std::size_t at_once) {
    HeardStream member(std::make_unique<net::NullMechanism>(false), piece, at_once);
    member.hear(bytes);
    return member;
}

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace quorate::fuzz;
    const std::string_view bytes(reinterpret_cast<const char*>(data),
                                 std::min<std::size_t>(size, 8192));
    const HeardStream whole = hear(bytes, 4096, 1000);
    const HeardStream slowly = hear(bytes, 7, 2);
    require(whole.frames == slowly.frames && whole.ended == slowly.ended,
            "frames don't depend on how the bytes came");
    return 0;
}
