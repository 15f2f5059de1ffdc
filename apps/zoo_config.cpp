#include "zoo_config.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iomanip>

#include "zoo_refusals.h"
#include "zoo_settings.h"

namespace quorate::apps {

namespace {

constexpr int longest_id = 100;

Error wrong(const std::string& sentence) {
    return {ErrorCode::bad_argument, sentence};
}

/// Of the file itself, or of its dynamicConfigFile, where Apache's server moves them by itself.
Result<EnsembleConfig> take_servers(ZooSettings& settings) {
    const std::string own_lines = settings.take_lines("server.");
    const std::string file = settings.take("dynamicConfigFile");
    if (file.empty()) return parse_ensemble(own_lines);
    const std::string where = "dynamicConfigFile: ";
    if (!own_lines.empty())
        return wrong(where + "server.N lines stand beside it: keep one of both");
    const auto text = read_short_file(file);
    if (!text) return wrong(where + text.error().message);
    ZooSettings dynamic(*text);
    const auto ensemble = parse_ensemble(dynamic.take_lines("server."));
    dynamic.take("version");
    refuse_what_cannot_be_obeyed(dynamic, false);
    if (!dynamic.rest().empty()) dynamic.refuse(dynamic.rest().begin()->first, "isn't server.N");
    const std::optional<Error> problem = ensemble ? dynamic.problem() : ensemble.error();
    if (problem) return wrong(where + file + ": " + problem->message);
    if (ensemble->servers.empty()) return wrong(where + file + " names no server");
    return ensemble;
}

/// Curator gives up its own addresses for those that it reads. So it is told none, unless every
/// line has one that a client can connect to.
std::string text_for_clients(EnsembleConfig ensemble) {
    const bool all_tell = std::ranges::all_of(ensemble.servers, [](const auto& each) {
        const EnsembleServer& server = each.second;
        return server.client_port != 0 &&
               !is_any_address(server.client_host.empty() ? server.host : server.client_host);
    });
    for (auto& [id, server] : ensemble.servers) {
        if (!all_tell) server.client_port = 0;
    }
    return to_string(ensemble);
}

/// Among several: which one this is, and who the others are.
std::optional<Error> take_place(const std::string& my_id, bool listens_anywhere,
                                ZooConfig& config) {
    const auto& servers = config.ensemble.servers;
    const char* const last = my_id.data() + my_id.size();
    const bool is_number = std::from_chars(my_id.data(), last, config.id).ptr == last;
    if (my_id.empty()) return wrong("dataDir has no file myid that says which server.N this is");
    if (!is_number || !servers.contains(config.id)) {
        return wrong("myid says " + my_id + ", and there is no server." + my_id);
    }
    const EnsembleServer& own = servers.at(config.id);
    config.component = "server-" + std::to_string(config.id);
    config.spec.size = config.ensemble.participants();
    if (config.spec.size == 0) return wrong("server.N: all are observers, and none can decide");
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

/// As ServeOptions has it.
std::string host_for_clients(const std::string& host) {
    if (is_any_address(host)) return {};
    return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

/// It may stand in the server's own line as well.
void take_client_port(ZooSettings& settings, ZooConfig& config) {
    const auto found = config.ensemble.servers.find(config.id);
    const EnsembleServer own =
        found != config.ensemble.servers.end() ? found->second : EnsembleServer{};
    ServeOptions& serve = config.serve;
    serve.tls.alone = !settings.has("clientPort") && own.client_port == 0;
    if (own.client_port != 0) serve.port = own.client_port;
    settings.take("clientPort", serve.port);
    const std::string other =
        "differs from server." + std::to_string(config.id) + ": keep one of both";
    if (own.client_port != 0 && serve.port != own.client_port) settings.refuse("clientPort", other);
    const std::string address = settings.take("clientPortAddress");
    serve.host =
        host_for_clients(is_any_address(address) || address.empty() ? own.client_host : address);
}

std::string take_password(ZooSettings& settings, const std::string& store) {
    std::string password = settings.take(store + ".password");
    const std::string file = settings.take(store + ".passwordPath");
    if (file.empty()) return password;
    const auto text = read_short_file(file);
    if (!text) settings.refuse(store + ".passwordPath:", text.error().message);
    return text ? text->substr(0, text->find_first_of("\r\n")) : password;
}

void take_tls(ZooSettings& settings, ServeTls& tls) {
    using Certificates = ServeTls::Certificates;
    settings.take("secureClientPort", tls.port);
    tls.host = host_for_clients(settings.take("secureClientPortAddress"));
    if (tls.port == 0) return;
    tls.key_file = settings.take("ssl.keyStore.location");
    if (tls.key_file.empty()) settings.refuse("secureClientPort", "needs ssl.keyStore.location");
    tls.key_password = take_password(settings, "ssl.keyStore");
    tls.trust_file = settings.take("ssl.trustStore.location");
    tls.trust_password = take_password(settings, "ssl.trustStore");
    const std::string wanted = in_lower_case(settings.take("ssl.clientAuth"));
    if (wanted == "want") tls.certificates = Certificates::asked;
    if (wanted == "none") tls.certificates = Certificates::none;
    if (tls.certificates == Certificates::needed && wanted != "need" && !wanted.empty()) {
        settings.refuse("ssl.clientAuth", "is none of need, want and none: " + wanted);
    }
    // How a file is written shows in its name.
    settings.take("ssl.keyStore.type");
    settings.take("ssl.trustStore.type");
}

void take_logins(ZooSettings& settings, ServeOptions& serve) {
    serve.super_digest = settings.take("DigestAuthenticationProvider.superDigest");
    serve.skips_access_lists = settings.take_switch("skipACL");
    serve.reconfigurable = settings.take_switch("reconfigEnabled");
    std::vector<std::string> schemes = settings.take_list("enforce.auth.schemes");
    if (!settings.take_switch("enforce.auth.enabled")) return;
    if (schemes.empty()) settings.refuse("enforce.auth.enabled", "needs enforce.auth.schemes");
    for (const std::string& scheme : schemes) {
        if (scheme == "digest" || scheme == "x509" || scheme == "ip") continue;
        settings.refuse("enforce.auth.schemes",
                        "names " + scheme + ", and the schemes here are digest, ip and x509");
    }
    serve.needed_schemes = std::move(schemes);
}

void take_bounds(ZooSettings& settings, ZooConfig& config) {
    ServeOptions& serve = config.serve;
    settings.take_ms("tickTime", serve.tick);
    if (serve.tick <= Duration::zero()) settings.refuse("tickTime", "must be greater than 0");
    settings.take_ms("minSessionTimeout", serve.least_timeout);
    settings.take_ms("maxSessionTimeout", serve.most_timeout);
    settings.take("maxClientCnxns", serve.most_per_address);
    constexpr std::size_t most_bytes = 16 << 20;
    settings.take("jute.maxbuffer", serve.most_request_bytes);
    if (serve.most_request_bytes < 64 || serve.most_request_bytes > most_bytes) {
        settings.refuse("jute.maxbuffer", "must be 64 to " + std::to_string(most_bytes));
    }
    // Nobody has ordered messages told again: the log is for members that were away.
    config.member.kept_bytes = 8 << 20;
    // Clients make a container, and then a node in it: with the former gone meanwhile, some give
    // up.
    config.member.container_grace = std::chrono::minutes(1);
    settings.take_ms("znode.container.checkIntervalMs", config.member.container_grace);
}

/// Where Apache's provider for Prometheus would listen.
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

/// A server that came up empty beside them would look like one that has lost everything.
std::optional<Error> find_apaches_data(const std::string& directory) {
    const std::string folder = directory + "/version-2";
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
         at.increment(error)) {
        const std::string name = at->path().filename();
        if (!name.starts_with("snapshot.") && !name.starts_with("log.")) continue;
        return Error{
            ErrorCode::unusable_data,
            folder +
                " holds the data of Apache's server, which isn't read here. Give "
                "this server directories of its own, and bring the data over while Apache's "
                "runs: quorate registry copy OLD_HOST:PORT NEW_HOST:PORT"};
    }
    if (!error || error == std::errc::no_such_file_or_directory) return std::nullopt;
    return Error{ErrorCode::unusable_data, folder + " can't be read: " + error.message()};
}

}  // namespace

bool is_any_address(const std::string& host) {
    return host == "0.0.0.0" || host == "[::]" || host == "::" || host == "*";
}

std::string endpoint_of(const EnsembleServer& server) {
    return "tcp://" + server.host + ':' + std::to_string(server.port);
}

Result<std::string> read_short_file(const std::string& file) {
    constexpr std::size_t most_bytes = std::size_t{1} << 20;  // /dev/zero is a file too
    std::ifstream in(file);
    std::string text(most_bytes + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(in.gcount()));
    if (text.empty()) return wrong(file + " can't be read, or is empty");
    if (text.size() > most_bytes) return wrong(file + " is longer than 1 MiB");
    return text;
}

Result<ZooConfig> parse_zoo_config(const std::string& text, const std::string& my_id) {
    ZooSettings settings(text);
    ZooConfig config;
    config.component = "server";
    config.spec.durable = true;
    config.spec.size = 1;
    config.member.beacon = {};
    config.member.waits_for_place = true;
    const std::string data_dir = settings.take("dataDir");
    if (data_dir.empty()) return wrong("dataDir is missing: where the server keeps its data");
    // Beside `myid`, and what another server may have left there.
    config.member.data_dir = data_dir + "/quorate";
    auto ensemble = take_servers(settings);
    if (!ensemble) return ensemble.error();
    config.ensemble = std::move(*ensemble);
    const bool listens_anywhere = settings.take_switch("quorumListenOnAllIPs");
    if (!config.ensemble.servers.empty()) {
        if (auto problem = take_place(my_id, listens_anywhere, config)) return *problem;
    }
    take_client_port(settings, config);
    take_tls(settings, config.serve.tls);
    take_logins(settings, config.serve);
    take_bounds(settings, config);
    config.metrics = take_metrics(settings);
    if (auto words = settings.take_list("4lw.commands.whitelist"); !words.empty()) {
        config.serve.words = std::move(words);
    }
    // A group has times of its own, and may grow from one server. As at Apache's server, its own
    // line says whether it observes. What carries connections in Java means nothing here.
    for (const char* name :
         {"initLimit", "syncLimit", "standaloneEnabled", "peerType", "serverCnxnFactory"}) {
        settings.take(name);
    }
    refuse_what_cannot_be_obeyed(settings, config.serve.tls.port != 0);
    if (settings.problem()) return *settings.problem();
    config.serve.shown = {{"clientPort", std::to_string(config.serve.port)},
                          {"dataDir", data_dir},
                          {"maxClientCnxns", std::to_string(config.serve.most_per_address)},
                          {"serverId", my_id.empty() ? "0" : my_id}};
    for (const auto& [name, value] : settings.rest()) config.unknown.push_back(name);
    return config;
}

Result<ZooConfig> read_zoo_config(const std::string& file) {
    const auto text = read_short_file(file);
    if (!text) return text.error();
    ZooSettings settings(*text);
    const std::string data_dir = settings.take("dataDir");
    std::ifstream id_file(data_dir + "/myid");
    std::string my_id;
    id_file >> std::setw(longest_id) >> my_id;
    Result<ZooConfig> config = parse_zoo_config(*text, my_id);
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
