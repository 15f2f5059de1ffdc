#include "apps/run/state_directory.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>

#include "support/hex.h"
#include "support/number.h"
#include "support/threaded_file.h"

// NOLINTBEGIN(concurrency-mt-unsafe): the process has only one thread so far.
namespace quorate::apps {

namespace {

/// Returns an empty path unless the variable holds an absolute one, as the XDG Base Directory
/// Specification requires.
std::filesystem::path absolute_path_in(const char* variable) {
    const char* const value = std::getenv(variable);
    return value != nullptr && *value == '/' ? value : "";
}

/// Returns whether `path`, or else its nearest existing ancestor, is private to another account.
/// sudo may keep that account's variables, and root's files would lock the account out.
bool is_of_another_account(std::filesystem::path path) {
    struct stat found {};
    while (stat(path.c_str(), &found) != 0 && path.has_relative_path()) path = path.parent_path();
    return found.st_uid != geteuid() && (geteuid() == 0 || access(path.c_str(), W_OK) != 0);
}

/// Returns an empty path if the account has no home directory.
std::filesystem::path find_state_home() {
    std::filesystem::path stated = absolute_path_in("XDG_STATE_HOME");
    if (!stated.empty() && (geteuid() != 0 || !is_of_another_account(stated))) return stated;
    std::filesystem::path home = absolute_path_in("HOME");  // rc.local sets none
    if (home.empty() || is_of_another_account(home)) {
        const passwd* account = getpwuid(geteuid());
        home = account != nullptr ? account->pw_dir : "";
    }
    return home.is_absolute() && access(home.c_str(), F_OK) == 0 ? home / ".local/state" : "";
}

/// Returns the member's name, or an empty string if it would contain the process id.
std::string lasting_name(const MemberCommandOptions& options) {
    if (!options.name.empty()) return options.name;
    const std::string& listen = options.groups.front().member.listen;
    const auto port = support::parse_number<std::uint16_t>(listen.substr(listen.rfind(':') + 1));
    if (!port || *port == 0) return {};
    std::array<char, HOST_NAME_MAX + 1> host{};
    if (gethostname(host.data(), host.size() - 1) != 0) return {};
    return std::string(host.data()) + ':' + std::to_string(*port);
}

/// Percent-encodes the characters that a path or STATE_DIRECTORY would interpret.
std::string as_directory_name(std::string_view name) {
    std::string encoded;
    for (const char each : name) {
        if (each == '/' || each == ':' || each == '%' || (each == '.' && encoded.empty())) {
            const auto code = static_cast<unsigned char>(each);
            support::append_hex(encoded += '%', code, 2, support::upper_case_hex);
        } else {
            encoded += each;
        }
    }
    return encoded;
}

/// An unreadable file of orders counts as maintenance, so another account's directory must not be
/// used. The account's own is used even if it is read-only, because its orders still hold.
bool is_usable_directory(const std::filesystem::path& directory) {
    struct stat found {};
    return stat(directory.c_str(), &found) == 0 && S_ISDIR(found.st_mode) &&
           access(directory.c_str(), R_OK | X_OK) == 0 && !is_of_another_account(directory);
}

}  // namespace

std::string default_state_directory(const std::string& name, bool creates) {
    const std::filesystem::path home = find_state_home();
    if (home.empty() || home.native().find(':') != std::string::npos) return {};
    const std::filesystem::path directory = home / "quorate" / as_directory_name(name);
    if (creates) {
        std::filesystem::path prefix;
        for (const std::filesystem::path& part : directory)
            mkdir((prefix /= part).c_str(), S_IRWXU);
    }
    return is_usable_directory(directory) ? directory.string() : "";
}

bool use_default_state_directory(const MemberCommandOptions& options) {
    const std::string name = lasting_name(options);
    if (name.empty() || !support::listed_state_directories().empty()) return false;
    const std::string directory =
        default_state_directory(name, options.groups.front().member.data_dir.empty());
    return !directory.empty() && setenv("STATE_DIRECTORY", directory.c_str(), 1) == 0;
}

}  // namespace quorate::apps
// NOLINTEND(concurrency-mt-unsafe)
