// The authorized public keys: the *.pub files of a directory, and the read-only keys in its
// subdirectory `readers` (docs/how-to/security.md).
//
// WatchedKeys calls refresh() once a second. It rereads every file, which costs less than a
// millisecond per hundred files. Unlike modification times or inotify, this works on every file
// system, however the files are replaced. All other functions are thread-safe. keys() takes a lock,
// so a real-time thread calls it only when generation() has changed.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/mutex.h"
#include "net/security/key_files.h"
#include "quorate/result.h"

namespace quorate::net {

struct AuthorizedKey {
    std::string file;  ///< relative to the directory; the first in order if several have the key
    bool read_only = false;
    bool operator==(const AuthorizedKey&) const = default;
};
using AuthorizedKeys = std::map<PublicKey, AuthorizedKey>;

/// Returns whether `key` is authorized and not read-only.
bool is_member_key(const AuthorizedKeys& keys, const PublicKey& key);

class KeyRing {
public:
    /// Reads the directory. `own` is this process's public key. Fails with bad_argument if the
    /// directory is unreadable or has too many keys.
    static Result<std::unique_ptr<KeyRing>> open(const std::string& directory,
                                                 const PublicKey& own = {});

    std::shared_ptr<const AuthorizedKeys> keys() const;
    /// Returns a number that rises with every change of keys().
    std::uint64_t generation() const { return generation_.load(std::memory_order_acquire); }
    /// Returns a nonzero hash of the keys and their rights. It ignores the file names, and counts
    /// the own key as authorized, so that it is equal on all correctly configured members.
    std::uint64_t digest() const { return digest_.load(std::memory_order_relaxed); }
    const std::string& directory() const { return directory_; }

    struct Report {
        std::vector<std::string> problems;  ///< warnings that the previous call did not return
        std::vector<std::string> changes;   ///< one log line per added, changed or revoked key
    };
    /// Rereads the directory, and judges each file by itself:
    /// - A deleted file or a dangling link revokes its key at once.
    /// - An empty or invalid file revokes its key after `invalid_grace`, because it may be in the
    ///   middle of a copy.
    /// - A file or directory that is unreadable for another reason keeps its keys.
    Report refresh(base::Nanos now);

    static constexpr std::size_t max_keys = 4096;
    static constexpr base::Nanos invalid_grace = std::chrono::seconds(10);

private:
    /// A file that authorizes a key.
    struct File {
        PublicKey key;
        base::Nanos invalid_since = base::never;
    };
    struct Reading {
        std::map<std::string, File> files;  ///< by path relative to the directory
        AuthorizedKeys keys;
        std::set<std::string> problems;
        std::set<std::string> unreadable;  ///< the files that keep their keys, each with its error
    };

    KeyRing(std::string directory, const PublicKey& own)
        : directory_(std::move(directory)), own_(own) {}
    Result<Reading> read(base::Nanos now) const;
    std::error_code read_folder(const std::string& prefix, base::Nanos now, Reading& into) const;
    void read_file(const std::string& name, base::Nanos now, Reading& into) const;
    void publish(AuthorizedKeys keys);

    const std::string directory_;
    const PublicKey own_;
    std::map<std::string, File> files_;        ///< Reading::files of the last successful read
    std::set<std::string> reported_problems_;  ///< the problems that the last refresh() found
    mutable io::Mutex mutex_;                  ///< guards keys_
    std::shared_ptr<const AuthorizedKeys> keys_;
    std::atomic<std::uint64_t> generation_{0};
    std::atomic<std::uint64_t> digest_{0};
};

}  // namespace quorate::net
