#include "apps/query/member_config.h"

#include <vector>

#include "apps/common/command_line.h"
#include "apps/common/manual.h"
#include "apps/member/member_options.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

/// Returns the address at which a client on the member's host reaches it, or an empty string.
std::string own_address(const Values& file) {
    const std::string listen = file.text("listen");
    const std::size_t colon = listen.rfind(':');
    if (colon == std::string::npos) return "";
    const std::string host = listen.substr(0, colon);
    const std::string port = listen.substr(colon);
    if (port == ":0" || port == ":*") return "";
    // A member that listens on [::] also accepts IPv4, and not every host has ::1.
    const bool is_wildcard = host == "tcp://*" || host == "tcp://0.0.0.0" || host == "tcp://[::]";
    return is_wildcard ? "tcp://127.0.0.1" + port : listen;
}

}  // namespace

std::string add_member_config(po::variables_map& map) {
    const Values line{map};
    const po::options_description described = with_run_options(member_manual().options.together());
    std::vector<ConfigFile> parts = parts_of(ConfigFile(line.text("config"), described), line);
    if (parts.size() > 1) {
        throw Unusable{"the configuration file defines " + std::to_string(parts.size()) +
                       " groups: choose one with --group"};
    }
    po::variables_map file;
    parts.front().store(file, described);
    const auto copy = [&](const std::string& option) {
        if (!line.is_given(option) && Values{file}.is_given(option))
            map.insert_or_assign(option, file[option]);
    };
    for (const char* option : {"group", "key", "authorized-keys", "token-file", "trust-network"})
        copy(option);
    if (line.has("connect")) return "";
    const bool has_seeds = line.has("seed");
    for (const char* option : {"seed", "beacon", "beacon-interface"}) copy(option);
    // A probe must never report on another member in place of the configured one.
    const bool is_probe = line.is_on("ready");
    const std::string own = has_seeds && !is_probe ? "" : own_address(Values{file});
    if (own.empty() && is_probe) {
        throw Unusable{
            "--ready cannot find the member, because the configuration file has no `listen` with a "
            "fixed port: add one, or use --connect"};
    }
    if (own.empty()) return own;
    std::vector<std::string> seeds;
    if (line.has("seed")) seeds = map["seed"].as<std::vector<std::string>>();
    seeds.insert(seeds.begin(), own);
    map.insert_or_assign("seed", po::variable_value(seeds, false));
    return own;
}

}  // namespace quorate::apps
