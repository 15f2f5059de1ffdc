// Tracks the descriptors that a child process closes before fork() returns, so that the child
// cannot keep its parent's port, connections or directory lock. Descriptor (descriptor.h) adds and
// removes the entries of this set.
//
// The kernel's descriptor table and the set must agree when fork() copies them. A thread therefore
// changes both under a ForkDelay. Using a descriptor needs no ForkDelay.
#pragma once

#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <bit>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <ctime>
#include <new>

#include "io/fork_watch.h"

namespace quorate::io {

/// While a ForkDelay exists, fork() waits, for about a second at most. Instances may nest, and
/// never wait for each other. The constructor waits only for a fork() that is already in progress,
/// also for about a second at most, and preserves errno.
class ForkDelay {
public:
    ForkDelay() {
        // Count this instance before waiting. The next fork() then waits for it, so a series of
        // forks cannot starve this thread.
        if (++state_ >= one_fork) await_fork();
    }
    ~ForkDelay() {
        if (!fork_.in_child()) --state_;
    }
    ForkDelay(const ForkDelay&) = delete;
    ForkDelay& operator=(const ForkDelay&) = delete;

private:
    friend class CloseOnFork;

    /// Waits for the fork() in progress, with a timeout. The timeout prevents a deadlock with a
    /// fork handler that the host registered before this library was loaded: that handler may wait
    /// for a lock that this thread holds, or call the library itself. After one timeout, no thread
    /// waits for the same fork() again.
    static void await_fork() {
        const int saved = errno;
        constexpr long pause[2] = {0, 10'000'000};  // SYS_futex takes longs, whatever time_t is
        for (int attempt = 0; !fork_is_overdue_; ++attempt) {
            const std::uint32_t state = state_.load();
            if (state < one_fork) break;
            syscall(SYS_futex, &state_, FUTEX_WAIT_PRIVATE, state, pause);
            if (attempt == 100) fork_is_overdue_ = true;
        }
        errno = saved;
    }

    /// Waits until no ForkDelay exists, for about a second at most, and then marks a fork() as in
    /// progress. The timeout covers a hung file system and a fork() in a signal handler. After a
    /// timeout, the child may keep the descriptor that was being opened or closed.
    ///
    /// New ForkDelays are not blocked during this wait. If they were, one thread that holds a
    /// ForkDelay on a slow disk would stall every worker that opens a connection.
    static void before_fork() {
        fork_is_overdue_ = false;
        constexpr timespec pause{0, 1'000'000};
        for (int attempt = 0; attempt < 1000; ++attempt) {
            std::uint32_t state = state_.load();
            if (state % one_fork == 0 && state_.compare_exchange_strong(state, state + one_fork)) {
                return;
            }
            nanosleep(&pause, nullptr);
        }
        state_ += one_fork;
    }
    static void after_fork_in_parent() {
        if ((state_ -= one_fork) != 0) syscall(SYS_futex, &state_, FUTEX_WAKE_PRIVATE, INT_MAX);
    }

    static constexpr std::uint32_t one_fork = 1U << 16;
    /// The number of instances, plus one_fork for each fork() in progress.
    inline static std::atomic<std::uint32_t> state_{0};
    inline static std::atomic<bool> fork_is_overdue_{false};
    const ForkWatch fork_;
};

/// The set of descriptors to close in a forked child. Thread-safe and lock-free. A thread that
/// opens or closes a descriptor must hold one ForkDelay across both that system call and add() or
/// remove().
class CloseOnFork {
public:
    /// Adds `fd` to the set. Allocates only for descriptors above 8,191; if the allocation fails, a
    /// child inherits the descriptor.
    static void add(int fd) {
        if (Word* word = word_of(fd)) *word |= bit_of(fd);
    }
    static void remove(int fd) {
        if (Word* word = word_of(fd)) *word &= ~bit_of(fd);
    }

    /// Registers the fork handlers. Called once, at load time.
    static bool install() {
        const ForkWatch registers_its_handler;
        return pthread_atfork(ForkDelay::before_fork, ForkDelay::after_fork_in_parent,
                              after_fork_in_child) == 0;
    }

private:
    using Word = std::atomic<std::uint32_t>;
    static constexpr int word_bits = 32;
    static constexpr int page_words = 256;
    /// A bitmap for 8,192 consecutive descriptor numbers. Pages are never freed.
    struct Page {
        std::array<Word, page_words> words;
        std::atomic<Page*> next;
    };

    static Page& first_page() {
        constinit static Page page{};
        return page;
    }
    static std::uint32_t bit_of(int fd) { return 1U << (fd % word_bits); }
    static Word* word_of(int fd) {
        Page* page = &first_page();
        int index = fd / word_bits;
        for (; index >= page_words; index -= page_words) {
            if (page->next.load() == nullptr) {
                Page* const added = new (std::nothrow) Page{};
                if (added == nullptr) return nullptr;
                if (Page* none = nullptr; !page->next.compare_exchange_strong(none, added)) {
                    delete added;
                }
            }
            page = page->next;
        }
        return &page->words[static_cast<std::size_t>(index)];
    }

    /// Closes every descriptor in the set. Async-signal-safe. Calls only close(), because
    /// shutdown() or an unlock would also affect the parent.
    static void after_fork_in_child() {
        const int saved = errno;
        int first = 0;
        for (Page* page = &first_page(); page != nullptr; page = page->next) {
            for (Word& word : page->words) {
                for (std::uint32_t bits = word.exchange(0); bits != 0; bits &= bits - 1) {
                    close(first + std::countr_zero(bits));
                }
                first += word_bits;
            }
        }
        ForkDelay::state_ = 0;
        errno = saved;
    }
};

/// Installs the fork handlers at load time, and thus normally before the host program installs its
/// own. Prepare handlers run in reverse order of registration, so the host's handlers take their
/// locks before before_fork() runs. This avoids a deadlock with a thread that constructs a
/// ForkDelay while it holds such a lock.
inline const bool close_on_fork_installed = CloseOnFork::install();

}  // namespace quorate::io
