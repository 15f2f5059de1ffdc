#include "apps/serve/zoo_config.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "apps/common/encoding.h"
#include "apps/serve/ensemble_timing.h"
#include "apps/serve/zoo_refusals.h"
#include "apps/serve/zoo_settings.h"
#include "apps/serve/zoo_syntax.h"
#include "support/number.h"
#include "support/short_file.h"
#include "support/trim.h"

namespace quorate::apps {

namespace {

Error wrong(const std::string& message) {
    return {ErrorCode::bad_argument, message};
}

/// Returns the text of `file` in UTF-8, with \n as its line end and without a byte-order mark.
Result<std::string> read_text_file(const std::string& file) {
    const auto bytes = support::read_short_file(file);
    if (!bytes) return bytes.error();
    std::istringstream input(*bytes);
    std::string text;
    for (TextLines lines(input, bytes->size()); !lines.at_end();) {
        const auto line = lines.next();
        if (!line) return wrong(file + ' ' + line.error().message);
        text += *line + '\n';
    }
    return text;
}

/// Parses the text of the file myid, and returns the number that is its first word. Returns an
/// error if that word is missing or not a number, or if the text starts with two different numbers.
/// The rest is ignored from the first non-numeric word on, much as Apache ZooKeeper ignores all
/// lines but the first.
Result<std::uint64_t> parse_my_id(const std::string& text) {
    constexpr std::size_t max_shown = 40;
    std::optional<std::uint64_t> id;
    std::istringstream words(text);
    for (std::string word; words >> word;) {
        const auto number = support::parse_number<std::uint64_t>(word);
        if (!number) {
            if (id) break;
            return wrong("myid must hold only the N from the server.N line for this server, not " +
                         quoted(word.substr(0, max_shown)));
        }
        if (id && id != number) {
            return wrong("myid holds both " + std::to_string(*id) + " and " + word + ": keep one");
        }
        id = number;
    }
    if (!id)
        return wrong("myid is empty: it must hold the N from the server.N line for this server");
    return *id;
}

/// Returns the servers in the server.N lines of zoo.cfg or of its dynamicConfigFile, to which
/// Apache ZooKeeper moves those lines automatically. Returns an error if both files have such
/// lines, or if the lines or the dynamic file are invalid.
Result<EnsembleConfig> take_servers(ZooSettings& settings) {
    const std::string own_lines = settings.take_lines("server.");
    const bool names_file = settings.has("dynamicConfigFile");
    const std::string file = settings.take("dynamicConfigFile");
    if (names_file && file.empty() && own_lines.empty()) {
        return wrong(
            "dynamicConfigFile is empty: set it to a file name, or remove the line to run "
            "standalone");
    }
    if (file.empty()) return parse_ensemble(own_lines);
    const std::string where = "dynamicConfigFile: ";
    if (!own_lines.empty())
        return wrong(where +
                     "this setting cannot be combined with server.N lines in the same file: remove "
                     "either those lines or dynamicConfigFile");
    const auto text = read_text_file(file);
    if (!text) return wrong(where + text.error().message);
    ZooSettings dynamic(*text);
    refuse_misspelled_settings(dynamic);
    check_foreign_syntax(dynamic);
    const auto ensemble = parse_ensemble(dynamic.take_lines("server."));
    dynamic.take("version");
    refuse_what_cannot_be_obeyed(dynamic, false);
    if (!dynamic.rest().empty())
        dynamic.refuse(dynamic.rest().begin()->first,
                       "is not allowed in this file: expected only server.N lines");
    const std::optional<Error> problem = ensemble ? dynamic.problem() : ensemble.error();
    if (problem) return wrong(where + file + ": " + problem->message);
    if (ensemble->servers.empty()) return wrong(where + file + " has no server.N lines");
    return ensemble;
}

/// Returns the server list as published to clients in /zookeeper/config. The Curator client library
/// replaces its configured addresses with the published ones. So all client addresses are omitted
/// unless every server has a client port and a host that is not a wildcard.
std::string text_for_clients(EnsembleConfig ensemble) {
    const bool all_have_client_address =
        std::ranges::all_of(ensemble.servers, [](const auto& each) {
            const EnsembleServer& server = each.second;
            return server.client_port != 0 &&
                   !is_any_address(server.client_host.empty() ? server.host : server.client_host);
        });
    for (auto& [id, server] : ensemble.servers) {
        if (!all_have_client_address) server.client_port = 0;
    }
    return to_string(ensemble);
}

/// Configures this server's id, role, listen address and seeds from `myid` and the server.N lines.
/// Returns an error if `myid` is invalid or not listed, or if all servers are observers.
std::optional<Error> take_server_identity(const Result<std::string>& my_id, bool listens_anywhere,
                                          ZooConfig& config) {
    const auto& servers = config.ensemble.servers;
    if (!my_id) {
        return wrong(my_id.error().message +
                     "; myid in dataDir must hold the N from the server.N line for this server");
    }
    const auto own_id = parse_my_id(*my_id);
    if (!own_id) return own_id.error();
    config.id = *own_id;
    if (!servers.contains(config.id)) {
        const std::string number = std::to_string(config.id);
        return wrong("myid is " + number + ", but there is no server." + number +
                     " line: add that line or correct myid");
    }
    const EnsembleServer& own = servers.at(config.id);
    config.component = "server-" + std::to_string(config.id);
    config.spec.size = config.ensemble.participants();
    if (config.spec.size == 0)
        return wrong(
            "all server.N lines are observers: an ensemble needs at least one participant");
    for (const auto& [id, each] : servers) {
        if (id != config.id) config.member.seeds.push_back(endpoint_of(each));
    }
    config.member.listen = endpoint_of(own);
    if (listens_anywhere || is_any_address(own.host)) {
        config.member.listen = "tcp://*:" + std::to_string(own.port);
        if (!is_any_address(own.host)) config.member.advertise = endpoint_of(own);
    }
    config.member.role = own.observes ? Role::observer : Role::member;
    config.serve.ensemble = text_for_clients(config.ensemble);
    return std::nullopt;
}

/// Converts `host` to the form that ServeOptions expects: empty for a wildcard address, and without
/// the brackets of an IPv6 address.
std::string host_for_clients(const std::string& host) {
    if (is_any_address(host)) return {};
    return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

/// Reads a port setting. An empty value is rejected, because falling back to the default could open
/// a plaintext port unintentionally.
void take_port(ZooSettings& settings, const std::string& name, std::uint16_t& port) {
    if (settings.has(name) && settings.rest().at(name).empty()) {
        settings.refuse(name, "is empty: give it a port number, or remove the line");
    }
    settings.take(name, port);
}

/// Reads the client port and address, from clientPort and clientPortAddress or from this server's
/// server.N line.
void take_client_port(ZooSettings& settings, ZooConfig& config) {
    const auto found = config.ensemble.servers.find(config.id);
    const EnsembleServer own =
        found != config.ensemble.servers.end() ? found->second : EnsembleServer{};
    ServeOptions& serve = config.serve;
    serve.tls.alone = !settings.has("clientPort") && own.client_port == 0;
    if (own.client_port != 0) serve.port = own.client_port;
    take_port(settings, "clientPort", serve.port);
    const std::string other = "differs from the client port " + std::to_string(own.client_port) +
                              " in server." + std::to_string(config.id) +
                              ": make them equal, or remove one";
    if (own.client_port != 0 && serve.port != own.client_port) settings.refuse("clientPort", other);
    const std::string address = settings.take("clientPortAddress");
    serve.host =
        host_for_clients(is_any_address(address) || address.empty() ? own.client_host : address);
}

/// Reads the password of `store`. Returns the name of its file if the server should read that
/// again, and otherwise an empty string.
std::string take_password(ZooSettings& settings, const std::string& store, bool reloads,
                          std::string& password) {
    password = settings.take(store + ".password");
    const std::string file = settings.take(store + ".passwordPath");
    if (file.empty()) return {};
    if (const auto line = support::read_password_file(file)) {
        password = *line;
    } else {
        settings.refuse(store + ".passwordPath:", line.error().message);
    }
    // A pipe delivers its contents only once.
    std::error_code ignored;
    return reloads && std::filesystem::is_regular_file(file, ignored) ? file : std::string();
}

void take_tls(ZooSettings& settings, ServeTls& tls) {
    using Certificates = ServeTls::Certificates;
    take_port(settings, "secureClientPort", tls.port);
    tls.host = host_for_clients(settings.take("secureClientPortAddress"));
    if (tls.port == 0) return;
    tls.key_file = settings.take("ssl.keyStore.location");
    if (tls.key_file.empty()) settings.refuse("secureClientPort", "needs ssl.keyStore.location");
    tls.reloads = settings.take_switch("client.certReload");
    tls.key_password_file = take_password(settings, "ssl.keyStore", tls.reloads, tls.key_password);
    tls.trust_file = settings.take("ssl.trustStore.location");
    tls.trust_password_file =
        take_password(settings, "ssl.trustStore", tls.reloads, tls.trust_password);
    const std::string wanted = in_lower_case(settings.take("ssl.clientAuth"));
    if (wanted == "want") tls.certificates = Certificates::asked;
    if (wanted == "none") tls.certificates = Certificates::none;
    if (tls.certificates == Certificates::needed && wanted != "need" && !wanted.empty()) {
        settings.refuse("ssl.clientAuth", "must be need, want or none, not " + quoted(wanted));
    }
    // The store types are ignored, because the contents of a file determine its format.
    settings.take("ssl.keyStore.type");
    settings.take("ssl.trustStore.type");
}

/// Reads a switch that grants access. Apache ZooKeeper turns it on only for "true", so "yes" must
/// not open a server that it has left closed.
bool take_grant(ZooSettings& settings, std::string_view name) {
    const std::string* const value = settings.find_in_file(name);
    if (value != nullptr && in_lower_case(*value) == "yes")
        settings.refuse(name, "must be true or false, not \"" + *value + '"');
    return settings.take_switch(name);
}

/// Apache ZooKeeper skips the checks only for exactly "yes". A value such as "true" is left among
/// the unsupported settings, so that it causes a warning.
bool take_skip_acl(ZooSettings& settings) {
    const std::string* const value = settings.find_in_file("skipACL");
    if (value == nullptr || (*value != "yes" && switch_in(*value).value_or(!value->empty())))
        return false;
    return settings.take("skipACL") == "yes";
}

/// Apache ZooKeeper splits this list only at commas, so "srvr dump" enables neither command.
void take_whitelist(ZooSettings& settings, ZooConfig& config) {
    std::istringstream list(settings.take("4lw.commands.whitelist"));
    std::vector<std::string> words;
    for (std::string item; std::getline(list, item, ',');) {
        if (std::string word = support::trimmed(item); !word.empty())
            words.push_back(std::move(word));
    }
    const auto has_blank = [](const std::string& word) {
        return word.find_first_of(" \t") != word.npos;
    };
    const auto is_about_list = [](const std::string& warning) {
        return warning.starts_with("4lw");
    };
    if (std::ranges::any_of(words, has_blank) &&
        std::ranges::none_of(config.warnings, is_about_list))
        config.warnings.emplace_back(
            "an item of 4lw.commands.whitelist has a space, so it enables no command: separate the "
            "commands with commas");
    if (!words.empty()) config.serve.words = std::move(words);
}

void take_logins(ZooSettings& settings, ServeOptions& serve) {
    serve.super_digest = settings.take("DigestAuthenticationProvider.superDigest");
    serve.skips_access_lists = take_skip_acl(settings);
    serve.reconfigurable = take_grant(settings, "reconfigEnabled");
    std::vector<std::string> schemes = settings.take_list("enforce.auth.schemes");
    if (!settings.take_switch("enforce.auth.enabled")) return;
    if (schemes.empty()) settings.refuse("enforce.auth.enabled", "needs enforce.auth.schemes");
    for (const std::string& scheme : schemes) {
        if (scheme == "digest" || scheme == "x509" || scheme == "ip") continue;
        settings.refuse("enforce.auth.schemes",
                        "has the unsupported scheme " + scheme + ": expected digest, ip or x509");
    }
    serve.needed_schemes = std::move(schemes);
}

void take_bounds(ZooSettings& settings, ZooConfig& config) {
    ServeOptions& serve = config.serve;
    settings.take_ms("tickTime", serve.tick);
    std::uint32_t sync_limit = 5;  // as in Apache ZooKeeper's sample file
    settings.take("syncLimit", sync_limit);
    if (serve.tick <= Duration::zero()) {
        settings.refuse("tickTime", "must be greater than 0");
    } else if (!config.ensemble.servers.empty()) {
        // A standalone server waits for no peer, so a slower timing would only delay its restarts.
        config.spec.timing = timing_of_ticks(serve.tick, sync_limit);
    }
    settings.take_ms("minSessionTimeout", serve.least_timeout);
    settings.take_ms("maxSessionTimeout", serve.most_timeout);
    settings.take("maxClientCnxns", serve.most_per_address);
    constexpr std::size_t most_bytes = 16 << 20;
    settings.take("jute.maxbuffer", serve.most_request_bytes);
    if (serve.most_request_bytes < 64 || serve.most_request_bytes > most_bytes) {
        settings.refuse("jute.maxbuffer", "must be 64 to " + std::to_string(most_bytes) +
                                              " bytes, not " +
                                              std::to_string(serve.most_request_bytes));
    }
    // Keep only a short log. A server never replays ordered messages, so the log serves only to
    // catch up lagging members.
    config.member.kept_bytes = 8 << 20;
    // Clients create a container znode and then a child in it. Some clients fail if the container
    // is deleted in between, so keep empty containers for a minute by default.
    config.member.container_grace = std::chrono::minutes(1);
    settings.take_ms("znode.container.checkIntervalMs", config.member.container_grace);
}

/// Returns the HOST:PORT on which Apache ZooKeeper's Prometheus provider would listen, or "off" if
/// that provider is not configured.
std::string take_metrics(ZooSettings& settings) {
    const std::string provider = "metricsProvider.className";
    if (!settings.has(provider) ||
        !settings.rest().at(provider).ends_with(".PrometheusMetricsProvider")) {
        return "off";
    }
    settings.take(provider);
    std::uint16_t port = 7000;
    settings.take("metricsProvider.httpPort", port);
    const std::string host = settings.take("metricsProvider.httpHost");
    return (host.empty() ? "0.0.0.0" : host) + ':' + std::to_string(port);
}

/// Returns an error if `directory`/version-2 holds Apache ZooKeeper's snapshots or logs, or exists
/// but cannot be read. A server that started empty next to those files would appear to have lost
/// all data.
std::optional<Error> find_apaches_data(const std::string& directory) {
    const std::string folder = directory + "/version-2";
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
         at.increment(error)) {
        const std::string name = at->path().filename();
        if (!name.starts_with("snapshot.") && !name.starts_with("log.")) continue;
        return Error{ErrorCode::unusable_data,
                     folder +
                         " holds Apache ZooKeeper's data, which this server cannot read. Give this "
                         "server its own directories, and copy the data from the running Apache "
                         "server: quorate registry copy OLD_HOST:PORT NEW_HOST:PORT"};
    }
    if (!error || error == std::errc::no_such_file_or_directory) return std::nullopt;
    return Error{ErrorCode::unusable_data, "cannot read " + folder + ": " + error.message()};
}

/// Parses the text of a zoo.cfg. `my_id` is the text of the file myid, or the error from reading
/// that file. That error is reported only if the configuration has server.N lines.
Result<ZooConfig> parse_settings(const std::string& text, const Result<std::string>& my_id) {
    ZooSettings settings(text);
    refuse_misspelled_settings(settings);
    ZooConfig config;
    config.warnings = check_foreign_syntax(settings);
    if (settings.problem()) return *settings.problem();
    config.component = "server";
    config.spec.durable = true;
    config.spec.size = 1;
    config.member.beacon = {};
    config.member.waits_for_place = true;
    config.member.registry_needs_key = true;
    const std::string data_dir = settings.take("dataDir");
    if (data_dir.empty()) {
        return wrong(std::string("dataDir is ") +
                     (settings.find_in_file("dataDir") != nullptr ? "empty" : "missing") +
                     ": set it to the directory in which the server keeps its data");
    }
    // Use a subdirectory, to stay clear of `myid` and of files that another server left in dataDir.
    config.member.data_dir = data_dir + "/quorate";
    auto ensemble = take_servers(settings);
    if (!ensemble) return ensemble.error();
    config.ensemble = std::move(*ensemble);
    const bool listens_anywhere = take_grant(settings, "quorumListenOnAllIPs");
    if (!config.ensemble.servers.empty()) {
        if (auto problem = take_server_identity(my_id, listens_anywhere, config)) return *problem;
    }
    take_client_port(settings, config);
    take_tls(settings, config.serve.tls);
    take_logins(settings, config.serve);
    take_bounds(settings, config);
    config.metrics = take_metrics(settings);
    take_whitelist(settings, config);
    // Discard these settings without a warning:
    // - initLimit, because a server may take any time to catch up.
    // - standaloneEnabled, because a group can always grow from one server.
    // - peerType, because the server.N line decides the role, as in Apache ZooKeeper.
    // - serverCnxnFactory, because it names a Java class.
    for (const char* name : {"initLimit", "standaloneEnabled", "peerType", "serverCnxnFactory"}) {
        settings.take(name);
    }
    refuse_what_cannot_be_obeyed(settings, config.serve.tls.port != 0);
    if (settings.problem()) return *settings.problem();
    const auto shown_id = my_id ? parse_my_id(*my_id) : Result<std::uint64_t>(my_id.error());
    config.serve.shown = {{"clientPort", std::to_string(config.serve.port)},
                          {"dataDir", data_dir},
                          {"maxClientCnxns", std::to_string(config.serve.most_per_address)},
                          {"serverId", std::to_string(shown_id ? *shown_id : 0)}};
    for (const auto& [name, value] : settings.rest())
        config.warnings.push_back("ignoring the unknown or unsupported setting " + name);
    for (const std::string& name : settings.overridden())
        config.warnings.push_back(name + " is set more than once; the last value is used");
    return config;
}

}  // namespace

bool is_any_address(const std::string& host) {
    return host == "0.0.0.0" || host == "[::]" || host == "::" || host == "*";
}

std::string endpoint_of(const EnsembleServer& server) {
    return "tcp://" + server.host + ':' + std::to_string(server.port);
}

std::vector<std::string> read_setting_names(const std::string& file) {
    const auto text = read_text_file(file);
    const ZooSettings settings(text ? *text : "");
    std::vector<std::string> names;
    for (const auto& [name, value] : settings.rest()) names.push_back(in_lower_case(name));
    return names;
}

Result<ZooConfig> parse_zoo_config(const std::string& text, const std::string& my_id) {
    return parse_settings(text, my_id);
}

Result<ZooConfig> read_zoo_config(const std::string& file) {
    const auto text = read_text_file(file);
    if (!text) return text.error();
    ZooSettings settings(*text);
    const std::string data_dir = settings.take("dataDir");
    Result<ZooConfig> config = parse_settings(*text, read_text_file(data_dir + "/myid"));
    if (!config) return wrong(file + ": " + config.error().message);
    std::error_code unknown;
    if (std::filesystem::exists(config->member.data_dir, unknown)) return config;
    for (const std::string& directory : {data_dir, settings.take("dataLogDir")}) {
        if (directory.empty()) continue;
        if (auto problem = find_apaches_data(directory)) return *problem;
    }
    return config;
}

}  // namespace quorate::apps
