// Sizes and maps the stacks of the library's threads. mlockall() locks even the unused part of a
// stack, so default-sized stacks would dominate locked memory
// (docs/decisions/real_time.md).
#pragma once

#include <link.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <memory>
#include <system_error>

namespace quorate::io {

enum class Stack {
    small,   ///< for library code that does not recurse
    lookup,  ///< for getaddrinfo(3), which runs the system's name service modules
    full,    ///< the process's default size, for the user's callbacks and for recursion
};

/// A copy of the process's default thread attributes.
struct ThreadAttributes {
    ThreadAttributes() {
        if (pthread_getattr_default_np(&native) != 0) pthread_attr_init(&native);
    }
    ~ThreadAttributes() { pthread_attr_destroy(&native); }
    ThreadAttributes(const ThreadAttributes&) = delete;
    ThreadAttributes& operator=(const ThreadAttributes&) = delete;

    pthread_attr_t native{};
};

inline std::size_t memory_page_bytes() {
    return static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

/// Returns an upper bound on the size of the process's thread-local variables, which glibc places
/// in each thread's stack.
inline std::size_t thread_local_bytes() {
    static const std::size_t bytes = [] {
        const auto add = [](dl_phdr_info* object, std::size_t, void* sum) {
            for (int i = 0; i < object->dlpi_phnum; ++i) {
                const auto& segment = object->dlpi_phdr[i];
                if (segment.p_type != PT_TLS) continue;
                *static_cast<std::size_t*>(sum) += segment.p_memsz + segment.p_align;
            }
            return 0;
        };
        std::size_t total = 0;
        dl_iterate_phdr(add, &total);
        return total;
    }();
    return bytes;
}

/// Returns the size for the given kind of stack. Raising the process's default stack size (`ulimit
/// -s`) above the usual 8 MiB enlarges Stack::small and Stack::lookup too.
inline std::size_t stack_bytes(Stack stack) {
    const ThreadAttributes defaults;
    std::size_t full = 0;
    pthread_attr_getstacksize(&defaults.native, &full);
    const std::size_t small = std::max<std::size_t>(full / 64, 128 << 10);
    const std::size_t least = thread_local_bytes() + (stack == Stack::lookup ? 4 * small : small);
    const std::size_t page = memory_page_bytes();
    return ((stack == Stack::full ? std::max(full, least) : least) + page - 1) / page * page;
}

/// Returns how many bytes at the top of a full-size stack (Stack::full) are locked into RAM under
/// mlockall(MCL_FUTURE). The rest of the stack stays unlocked.
inline std::size_t locked_stack_bytes() {
    return std::min(stack_bytes(Stack::full), stack_bytes(Stack::small) + (128 << 10));
}

struct Unmap {
    std::size_t bytes = 0;
    void operator()(void* address) const { munmap(address, bytes); }
};
using Mapping = std::unique_ptr<void, Unmap>;

/// Maps inaccessible pages. Returns null and sets errno on failure.
inline Mapping reserve_pages(std::size_t bytes, int flags = 0) {
    void* const address =
        mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | flags, -1, 0);
    return {address == MAP_FAILED ? nullptr : address, Unmap{bytes}};
}

/// Returns whether mlockall(MCL_FUTURE) is in effect. It tests a new page with MADV_DONTNEED, which
/// fails on locked memory.
inline bool locks_new_memory() {
    const Mapping page = reserve_pages(memory_page_bytes());
    if (!page) return errno == EAGAIN;
    return madvise(page.get(), memory_page_bytes(), MADV_DONTNEED) != 0 && errno == EINVAL;
}

/// Returns whether RLIMIT_AS or RLIMIT_DATA is set. If so, Thread maps and unmaps each Stack::full
/// itself, because glibc caches the stacks of ended threads, and cached stacks count against these
/// limits.
inline bool limits_mapped_memory() {
    rlimit limit{};
    return (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) ||
           (getrlimit(RLIMIT_DATA, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY);
}

/// The size of the inaccessible guard region below a stack. Compilers' stack-clash protection
/// assumes a guard of up to 64 KiB (on aarch64).
inline constexpr std::size_t stack_guard_bytes = 64 << 10;

/// Maps a Stack::full, and makes `attributes` use it. Under mlockall(MCL_FUTURE), only the top
/// locked_stack_bytes() are locked. Throws std::system_error on failure.
inline Mapping map_full_stack(ThreadAttributes& attributes) {
    const auto require = [](bool succeeded) {
        if (!succeeded) throw std::system_error(errno, std::generic_category());
    };
    const std::size_t guard = stack_guard_bytes;
    const std::size_t bytes = stack_bytes(Stack::full);
    const std::size_t locked = locks_new_memory() ? locked_stack_bytes() : 0;
    // Under MCL_FUTURE, a new mapping is locked, so mapping the whole stack at once would count all
    // of it against RLIMIT_MEMLOCK. Instead, map only the guard region, unlock it, and grow it to
    // the full size with mremap(). An unlocked mapping stays unlocked when it grows.
    Mapping mapping = reserve_pages(guard, MAP_STACK);
    require(mapping && (locked == 0 || munlock(mapping.get(), guard) == 0));
    void* const grown = mremap(mapping.get(), guard, guard + bytes, MREMAP_MAYMOVE);
    require(grown != MAP_FAILED);
    [[maybe_unused]] const void* const moved = mapping.release();
    mapping = Mapping(grown, Unmap{guard + bytes});
    char* const bottom = static_cast<char*>(grown) + guard;
    require(mprotect(bottom, bytes, PROT_READ | PROT_WRITE) == 0);
    require(locked == 0 || mlock(bottom + bytes - locked, locked) == 0);
    pthread_attr_setstack(&attributes.native, bottom, bytes);
    return mapping;
}

}  // namespace quorate::io
