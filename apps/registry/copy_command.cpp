#include "apps/registry/copy_command.h"

#include <signal.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <limits>
#include <sstream>

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "apps/common/option_values.h"
#include "apps/common/option_words.h"
#include "apps/query/query_output.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

volatile std::sig_atomic_t copy_is_to_end = 0;

/// Makes the first SIGINT or SIGTERM start the copy's final pass. A second signal terminates the
/// process.
void end_copy_at_a_signal() {
    struct sigaction action {};
    action.sa_handler = [](int) {
        copy_is_to_end = 1;
        signal(SIGINT, SIG_DFL);
        signal(SIGTERM, SIG_DFL);
    };
    action.sa_flags = SA_RESTART;
    sigaction(SIGINT, &action, nullptr);
    sigaction(SIGTERM, &action, nullptr);
}

/// Appends the USER:PASSWORD lines of `input` to `logins`. Error messages never quote the input,
/// because it may contain a password.
void read_logins(std::istream& input, const std::string& source, std::vector<std::string>& logins) {
    constexpr std::size_t most_bytes = 64 << 10;
    const std::size_t before = logins.size();
    for (TextLines lines(input, most_bytes); !lines.at_end();) {
        const auto line = lines.next();
        if (lines.bytes_read() >= most_bytes)
            throw Unusable{source + " is too long: credentials must be shorter than 64 KiB"};
        if (!line) throw Unusable{source + ' ' + line.error().message};
        if (line->empty()) continue;
        if (line->find(':') == std::string::npos) {
            throw Unusable{source + " has an invalid line: expected USER:PASSWORD"};
        }
        logins.push_back(*line);
    }
    if (logins.size() == before)
        throw Unusable{source + " cannot be read, or contains no USER:PASSWORD line"};
}

std::vector<std::string> logins_in(const po::variables_map& map, const std::string& option,
                                   const char* variable) {
    std::vector<std::string> logins;
    if (map.count(option) > 0) {
        const auto& name = map[option].as<std::string>();
        std::ifstream file(name, std::ios::binary);
        read_logins(file, "--" + option + ' ' + name, logins);
    }
    const char* value = std::getenv(variable);
    if (logins.empty() && value != nullptr && *value != '\0') {
        std::istringstream given(value);
        read_logins(given, variable, logins);
    }
    return logins;
}

/// Splits a --map value into its two identities. An id may itself contain `=`, so the separator is
/// recognized by the scheme that follows it.
std::pair<std::string, std::string> identities_in(const std::string& text) {
    std::size_t at = std::string::npos;
    for (const char* scheme : {"=digest:", "=ip:", "=sasl:", "=world:", "=x509:"}) {
        at = std::min(at, text.find(scheme));
    }
    if (at == std::string::npos || text.find(':') > at) {
        throw Unusable{
            "--map must be SCHEME:ID=SCHEME:ID, such as sasl:ann=digest:ann:DIGEST, not " +
            quoted(text)};
    }
    return {text.substr(0, at), text.substr(at + 1)};
}

void write_copy_news(const CopyNews& news, bool json) {
    using Kind = CopyNews::Kind;
    if (news.kind == Kind::notice) return complain("registry", news.text);
    const char* operation = news.kind == Kind::would_make     ? "make"
                            : news.kind == Kind::would_change ? "change"
                                                              : "remove";
    Json line = {{"would", operation}, {"path", news.path}};
    std::string text = std::string("would ") + operation + ' ' + news.path;
    if (news.kind == Kind::differs) {
        line = {{"differs", news.path}, {"reason", translate_option_names(news.text)}};
        text = "differs " + news.path + ": " + translate_option_names(news.text);
    } else if (news.kind == Kind::caught_up) {
        line = {{"caught_up", true}};
        text = "caught up";
    }
    std::cout << (json ? json_line(line) : support::escaped(text) + '\n') << std::flush;
}

void write_copy_report(const CopyReport& report, const CopyCommandOptions& options) {
    if (options.json) {
        std::cout << json_line({{"nodes", report.nodes},
                                {"made", report.made},
                                {"changed", report.changed},
                                {"removed", report.removed},
                                {"ephemeral", report.ephemeral},
                                {"differing", report.differing},
                                {"whole", report.is_whole()}});
        return;
    }
    std::cout << report.nodes << " nodes: " << (options.copy.dry_run ? "(dry run) " : "")
              << report.made << " created, " << report.changed << " changed, " << report.removed
              << " removed; " << report.ephemeral << " ephemeral skipped\n";
}

}  // namespace

void add_copy_options(po::options_description& described) {
    const auto text = [] { return po::value<std::string>(); };
    const CopyOptions usual;
    // clang-format off
    described.add_options()
        ("follow", po::bool_switch(), "keep copying changes until SIGINT or SIGTERM, then make a final pass")
        ("from-auth-file", text(), "file with credentials for FROM, one USER:PASSWORD per line\n(default: $QUORATE_FROM_AUTH)")
        ("to-auth-file", text(), "file with credentials for TO, one USER:PASSWORD per line\n(default: $QUORATE_TO_AUTH)")
        ("map", po::value<std::vector<std::string>>(), "replace an identity in ACLs, as SCHEME:ID=SCHEME:ID; may be repeated")
        ("patience-ms", text()->default_value(std::to_string(usual.patience.count())), "fail if FROM or TO is unreachable for this many ms, 0 to 4294967295; --follow has no limit once both have been reached")
        ("most-steps", text()->default_value(std::to_string(usual.most_steps)), "if TO is Apache ZooKeeper, how many times copy may increment a node's version or sequence counter to match FROM, 0 to 4294967295");
    // clang-format on
}

std::optional<std::string> find_password_option(const std::vector<std::string>& options) {
    for (const std::string& option : options) {
        const std::string name = option.substr(0, option.find('='));
        if (name != "--from-auth" && name != "--to-auth") continue;
        return "unknown option " + name +
               ": other users could read the password in the process list, so use " + name +
               "-file FILE or set " +
               (name == "--to-auth" ? "QUORATE_TO_AUTH" : "QUORATE_FROM_AUTH");
    }
    return std::nullopt;
}

CopyCommandOptions take_copy_options(const po::variables_map& map,
                                     const std::vector<std::string>& words) {
    CopyCommandOptions options;
    CopyOptions& copy = options.copy;
    copy.from = {words.at(1), logins_in(map, "from-auth-file", "QUORATE_FROM_AUTH")};
    copy.to = {words.at(2), logins_in(map, "to-auth-file", "QUORATE_TO_AUTH")};
    if (words.size() > 3) copy.path = words[3];
    if (map.count("map") > 0) {
        for (const std::string& text : map["map"].as<std::vector<std::string>>()) {
            const auto [entry, is_new] = copy.identities.insert(identities_in(text));
            if (!is_new) throw Unusable{"--map names " + quoted(entry->first) + " twice"};
        }
    }
    copy.trim = map["trim"].as<bool>();
    copy.dry_run = map["dry-run"].as<bool>();
    constexpr std::uint32_t most = std::numeric_limits<std::uint32_t>::max();
    copy.patience = std::chrono::milliseconds(number_in({map}, "patience-ms", 0, most));
    copy.most_steps = static_cast<std::uint32_t>(number_in({map}, "most-steps", 0, most));
    options.follow = map["follow"].as<bool>();
    if (options.follow && copy.dry_run)
        throw Unusable{"--dry-run cannot be combined with --follow"};
    return options;
}

int run_copy(CopyCommandOptions options) {
    options.copy.on_news = [&](const CopyNews& news) { write_copy_news(news, options.json); };
    if (options.follow) {
        end_copy_at_a_signal();
        options.copy.follow_while = [] { return copy_is_to_end == 0; };
    }
    const auto report = copy_registry(options.copy);
    if (!report) return end_with("registry", report.error());
    write_copy_report(*report, options);
    if (report->differing > 0) {
        complain("registry", "the copy is incomplete: " + std::to_string(report->differing) +
                                 (report->differing == 1 ? " node differs" : " nodes differ"));
    }
    if (!report->is_settled) {
        complain("registry",
                 "the copy is incomplete: nodes were still changing during the final pass; stop "
                 "the clients and run the copy again with --trim");
    }
    return report->is_whole() ? exit_ok : exit_not_seen;
}

}  // namespace quorate::apps
