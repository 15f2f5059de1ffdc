// Finds the cgroups whose limits apply to a process.
#pragma once

#include <cstddef>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "support/kernel_file.h"

namespace quorate::support {

struct Cgroup {
    std::filesystem::path directory;
    bool is_v2 = false;
};

namespace detail {

inline bool lists_controller(const std::string& comma_separated, const std::string& controller) {
    return (',' + comma_separated + ',').find(',' + controller + ',') != std::string::npos;
}

/// Decodes a path in mountinfo, where the kernel writes spaces and backslashes as \040 and \134.
inline std::filesystem::path decode_mount_path(std::string path) {
    for (const auto& [escaped, plain] : {std::pair{"\\040", " "}, std::pair{"\\134", "\\"}}) {
        for (std::size_t at = 0; (at = path.find(escaped, at)) != std::string::npos; ++at)
            path.replace(at, 4, plain);
    }
    return path;
}

/// Returns the process's cgroup in the unified hierarchy, or in the v1 hierarchy with `controller`.
/// Returns an empty path if there is none.
inline std::filesystem::path find_own_cgroup(const std::string& memberships,
                                             const std::string& controller, bool is_v2) {
    std::istringstream lines(memberships);
    for (std::string id, controllers, path; std::getline(lines, id, ':') &&
                                            std::getline(lines, controllers, ':') &&
                                            std::getline(lines, path);) {
        if (is_v2 ? id == "0" : lists_controller(controllers, controller)) return path;
    }
    return {};
}

}  // namespace detail

/// Returns the process's cgroup and its mounted ancestors, in the unified hierarchy and in the v1
/// hierarchy with `controller`. Reads /proc below `root`, and the directories are below `root` too.
inline std::vector<Cgroup> find_cgroups(const std::string& controller,
                                        const std::filesystem::path& root) {
    const std::string memberships = read_kernel_file(root / "proc/self/cgroup");
    std::vector<Cgroup> cgroups;
    std::istringstream lines(read_kernel_file(root / "proc/self/mountinfo"));
    for (std::string line; std::getline(lines, line);) {
        // ID PARENT DEVICE ROOT MOUNT_POINT OPTIONS [TAG...] - TYPE SOURCE SUPER_OPTIONS
        const bool is_v2 = line.find(" - cgroup2 ") != std::string::npos;
        if (!is_v2 && line.find(" - cgroup ") == std::string::npos) continue;
        std::istringstream stream(line);
        const std::vector<std::string> fields(std::istream_iterator<std::string>(stream), {});
        if (fields.size() < 9 || (!is_v2 && !detail::lists_controller(fields.back(), controller)))
            continue;
        // A container's mount often shows only a subtree of the hierarchy.
        const std::filesystem::path below =
            detail::find_own_cgroup(memberships, controller, is_v2)
                .lexically_relative(detail::decode_mount_path(fields[3]));
        if (below.empty() || *below.begin() == "..") continue;
        std::filesystem::path directory =
            root / detail::decode_mount_path(fields[4]).relative_path();
        cgroups.push_back({directory, is_v2});
        if (below == ".") continue;
        for (const std::filesystem::path& name : below) {
            directory /= name;
            cgroups.push_back({directory, is_v2});
        }
    }
    return cgroups;
}

}  // namespace quorate::support
