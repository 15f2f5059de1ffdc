#include "net/security/key_ring.h"

#include <sodium.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/little_endian.h"
#include "base/text.h"
#include "support/safe_text.h"

namespace quorate::net {

namespace {

constexpr std::string_view readers_prefix = "readers/";

bool is_missing(const std::error_code& error) {
    return error == std::errc::no_such_file_or_directory || error == std::errc::not_a_directory;
}

std::string describe_key(const PublicKey& key, const AuthorizedKey& entry) {
    return std::string(entry.read_only ? "the read-only key " : "the key ") + to_text(key) +
           " (key file " + base::quote_for_log(entry.file) + ')';
}

std::vector<std::string> list_key_changes(const AuthorizedKeys& before,
                                          const AuthorizedKeys& after) {
    std::vector<std::string> lines;
    const auto add = [&](const char* verb, const AuthorizedKeys& in, const AuthorizedKeys& not_in) {
        for (const auto& [key, entry] : in) {
            const auto other = not_in.find(key);
            if (other == not_in.end() || other->second.read_only != entry.read_only)
                lines.push_back(verb + describe_key(key, entry));
        }
    };
    add("revoked ", before, after);
    add("authorized ", after, before);
    return lines;
}

std::uint64_t hash_keys(AuthorizedKeys keys, const PublicKey& own) {
    keys.try_emplace(own);
    std::vector<unsigned char> bytes;
    for (const auto& [key, entry] : keys) {
        bytes.insert(bytes.end(), key.bytes.begin(), key.bytes.end());
        bytes.push_back(entry.read_only ? 1 : 0);
    }
    std::array<char, crypto_generichash_BYTES_MIN> hash{};
    crypto_generichash(reinterpret_cast<unsigned char*>(hash.data()), hash.size(), bytes.data(),
                       bytes.size(), nullptr, 0);
    // A Hello has room for 32 bits, which suffice to detect a mistake.
    return static_cast<std::uint32_t>(base::load_le64(hash.data())) | 1U;
}

}  // namespace

bool is_member_key(const AuthorizedKeys& keys, const PublicKey& key) {
    const auto found = keys.find(key);
    return found != keys.end() && !found->second.read_only;
}

Result<std::unique_ptr<KeyRing>> KeyRing::open(const std::string& directory, const PublicKey& own) {
    // The program may change its working directory before the next refresh().
    std::error_code refused;
    const std::string whole = std::filesystem::absolute(directory, refused).string();
    std::unique_ptr<KeyRing> ring(new KeyRing(refused ? directory : whole, own));
    auto read = ring->read({});
    if (!read) return read.error();
    ring->files_ = std::move(read->files);
    ring->publish(std::move(read->keys));
    return ring;
}

std::shared_ptr<const AuthorizedKeys> KeyRing::keys() const {
    std::lock_guard lock(mutex_);
    return keys_;
}

void KeyRing::publish(AuthorizedKeys keys) {
    digest_ = hash_keys(keys, own_);
    auto shared = std::make_shared<const AuthorizedKeys>(std::move(keys));
    std::lock_guard lock(mutex_);
    keys_ = std::move(shared);
    generation_.fetch_add(1, std::memory_order_release);
}

void KeyRing::read_file(const std::string& name, base::Nanos now, Reading& into) const {
    const std::string path = (std::filesystem::path(directory_) / name).string();
    std::error_code error;
    const auto content = read_small_file(path, error);
    const auto text = content ? find_value(*content, public_key_name) : std::nullopt;
    if (const auto key = text ? parse_key(*text) : std::nullopt) {
        into.files[name] = {*key};
        return;
    }
    const auto known = files_.find(name);
    const bool was_known = known != files_.end();
    if (was_known && error && !is_missing(error)) {
        into.files[name] = {known->second.key};
        into.unreadable.insert(path + ": " + error.message());
    } else if (was_known && !error && known->second.invalid_since > now - invalid_grace) {
        into.files[name] = {known->second.key, std::min(known->second.invalid_since, now)};
        into.problems.insert(path +
                             " has no valid public key: its former key is revoked in 10 s, unless "
                             "the file is corrected");
    } else if (!content && !error) {
        into.problems.insert(path + " is ignored, because it " + content.error().message);
    } else {
        into.problems.insert(
            path + " is ignored: expected a readable file with exactly one valid public key" +
            (error ? " (" + error.message() + ')' : ""));
    }
}

/// Reads the key files of the directory, or of its subdirectory `prefix`, which ends in a slash.
std::error_code KeyRing::read_folder(const std::string& prefix, base::Nanos now,
                                     Reading& into) const {
    std::error_code error;
    std::filesystem::directory_iterator entry(std::filesystem::path(directory_) / prefix, error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
        if (entry->path().extension() == ".pub")
            read_file(prefix + entry->path().filename().string(), now, into);
    }
    return error;
}

Result<KeyRing::Reading> KeyRing::read(base::Nanos now) const {
    const auto refuse = [this](const std::string& why) {
        return Error{ErrorCode::bad_argument,
                     "Security::authorized_keys (" + support::excerpt(directory_) + ") " + why};
    };
    Reading reading;
    if (const auto error = read_folder("", now, reading))
        return refuse("cannot be read: " + error.message());
    const auto error = read_folder(std::string(readers_prefix), now, reading);
    if (error && !is_missing(error)) {
        for (const auto& file : files_) {
            if (file.first.starts_with(readers_prefix)) reading.files.insert(file);
        }
        reading.problems.insert("cannot read " + directory_ + "/readers: " + error.message() +
                                "; the read-only keys remain as they were");
    }
    // One warning for all files, because a member reports only a few warnings a minute.
    if (const std::size_t count = reading.unreadable.size(); count > 0) {
        reading.problems.insert("cannot read " + *reading.unreadable.begin() +
                                "; the keys of unreadable files (" + std::to_string(count) +
                                " in all) remain authorized until this member restarts");
    }
    // A key in both places keeps its full rights.
    for (const bool read_only : {false, true}) {
        for (const auto& [name, file] : reading.files) {
            if (name.starts_with(readers_prefix) != read_only) continue;
            const auto& first =
                reading.keys.try_emplace(file.key, AuthorizedKey{name, read_only}).first->second;
            if (first.read_only == read_only) continue;
            reading.problems.insert("the key in " + directory_ + '/' + name +
                                    " is not read-only, because it is also in " + first.file +
                                    ": delete one of the two files");
        }
    }
    if (reading.keys.size() > max_keys)
        return refuse("contains more than the limit of " + std::to_string(max_keys) + " keys");
    return reading;
}

KeyRing::Report KeyRing::refresh(base::Nanos now) {
    auto read = this->read(now);
    Report report;
    std::set<std::string> problems;
    if (read) {
        problems = std::move(read->problems);
        files_ = std::move(read->files);
        if (const auto before = keys(); read->keys != *before) {
            report.changes = list_key_changes(*before, read->keys);
            publish(std::move(read->keys));
        }
    } else {
        problems.insert(read.error().message + "; the previously loaded keys remain authorized");
    }
    for (const std::string& problem : problems) {
        if (!reported_problems_.contains(problem)) report.problems.push_back(problem);
    }
    reported_problems_ = std::move(problems);
    return report;
}

}  // namespace quorate::net
