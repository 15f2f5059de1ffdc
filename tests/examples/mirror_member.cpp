// A member for mirror_processes_test.cpp.
//
//   mirror_member NAME [SEED...]
//
// The member named "publisher" has the highest priority. Instructions on standard input:
//   publish N   publishes N blocks at 1 kHz, then prints "published SEQUENCE HEAP_BYTES"
//   await S     prints "received {intact | corrupt}" once this member has block S
#include <malloc.h>
#include <quorate/quorate.h>

#include <algorithm>
#include <iostream>

#include "input_line.h"

// The sanitizers' runtimes define this function. It is null in other builds.
extern "C" [[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();

namespace {

using namespace std::chrono_literals;

/// Returns the allocated heap bytes. RSS would include freed memory that AddressSanitizer retains.
std::size_t heap_bytes() {
    if (__sanitizer_get_current_allocated_bytes != nullptr) {
        return __sanitizer_get_current_allocated_bytes();
    }
    const auto heap = mallinfo2();
    return heap.uordblks + heap.hblkhd;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc < 2) return 64;
    std::cout << std::unitbuf;
    quorate::CoordinatorOptions options{
        .component = argv[1], .seeds = {argv + 2, argv + argc}, .beacon = ""};
    options.priority = options.component == "publisher" ? 1 : 0;
    quorate::Coordinator coordinator{options};
    // Use a long peer timeout: evicting the stopped member would free its send queue, and hide the
    // memory growth that the test checks for.
    const quorate::Timing timing{50ms, 500ms, 1s, 120s};
    quorate::Group& group = coordinator.join_group("mirror", "A", {.size = 3, .timing = timing});
    std::cout << argv[1] << " listens at " << group.status().endpoint << '\n';

    std::vector<std::byte> block(128 << 10);
    const auto filler = [](std::uint64_t sequence) { return static_cast<std::byte>(sequence); };
    quorate::Mirror mirror{group, "block", block.size()};
    const auto newest = [&] { return mirror.info().value_or(quorate::MirrorInfo{}).sequence; };
    for (std::string line; (line = quorate::blackbox::read_input_line(-1)) != "quit";) {
        if (line.starts_with("publish ")) {
            const std::uint64_t last = newest() + std::stoull(line.substr(8));
            while (newest() < last) {
                std::fill_n(block.data(), block.size(), filler(newest() + 1));
                mirror.publish(block);
                coordinator.dispatch(1ms);
            }
            std::cout << "published " << newest() << ' ' << heap_bytes() << '\n';
        } else if (line.starts_with("await ")) {
            const std::uint64_t wanted = std::stoull(line.substr(6));
            while (newest() < wanted) coordinator.dispatch(1ms);
            const bool intact =
                mirror.read(block) && block == std::vector(block.size(), filler(wanted));
            std::cout << (intact ? "received intact\n" : "received corrupt\n");
        }
    }
}
