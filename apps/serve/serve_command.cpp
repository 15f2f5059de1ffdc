// quorate serve FILE: runs a ZooKeeper-compatible server as a durable member of a group.
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <iostream>

#include "apps/common/allowed_descriptors.h"
#include "apps/common/command_line.h"
#include "apps/common/ending_signals.h"
#include "apps/common/manual.h"
#include "apps/common/option_values.h"
#include "apps/common/option_words.h"
#include "apps/common/subcommand.h"
#include "apps/common/table_options.h"
#include "apps/member/service_manager.h"
#include "apps/member/slow_stop.h"
#include "apps/serve/ensemble_manager.h"
#include "apps/serve/ensemble_timing.h"
#include "apps/serve/zoo_config.h"
#include "quorate/metrics_server.h"
#include "support/client_logins.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

OptionGroups serve_options() {
    OptionGroups all;
    po::options_description& options = all.add("Options");
    // clang-format off
    options.add_options()
        ("help,h", "print this help and exit")
        ("metrics", po::value<std::string>(), "serve Prometheus metrics at http://HOST:PORT/metrics; takes HOST:PORT (port 0 picks a free port) or off (default: the metricsProvider settings in FILE, or off)");
    add_table_option(options, "trust-refusals");
    add_table_option(options, "auto-repair", "if dataDir is damaged, outdated or cloned, wait until the other servers have a leader, then set it aside and rejoin");
    options.add_options()
        ("log", po::value<std::string>()->default_value("info"), "level of the log on standard error: off, error, warning, info, debug or trace; or per module, as MODULE=LEVEL,...");
    // clang-format on
    add_timing_options(all.add("Timing of a new ensemble"));
    add_table_section(all.add("Keys for the ports between servers"), "Security");
    return all;
}

/// The descriptor limit to request: enough for 10,000 clients and the server's other descriptors.
constexpr unsigned long descriptors_for_clients = 65'536;

/// How long to wait for the other servers to rejoin after they have founded a separate ensemble by
/// mistake. They abandon that ensemble quickly, unless clients have used it.
constexpr std::chrono::seconds split_timeout{10};

/// Runs a server for one membership: from joining its group until leaving it.
class Serving {
    using Clock = std::chrono::steady_clock;

public:
    /// `metrics_address` is HOST:PORT, or "off". `states_timing` is true if options set the timing.
    Serving(const ZooConfig& config, bool states_timing, std::string metrics_address, int signals)
        : config_(config),
          states_timing_(states_timing),
          metrics_address_(std::move(metrics_address)),
          signals_(signals),
          ensemble_(config),
          coordinator_({.component = config.component}) {}

    /// Serves clients until this server has left its group. Returns the exit status, or
    /// std::nullopt if the server must rejoin because it changes between participant and observer.
    std::optional<int> run() {
        if (!manager_.problem().empty()) complain("serve", manager_.problem());
        auto joined = coordinator_.join_group("zookeeper", "ensemble", config_.spec,
                                              ensemble_.member_options());
        if (!joined) return end_with("serve", joined.error());
        Group& group = *joined;
        group.on_refused([this](const Refused& refused) { end(exit_refused, refused.reason); });
        group.on_disk_changed([this](const DiskChanged& disk) {
            if (disk.state == DiskState::failed) end(exit_data_dir, disk.sentence);
            if (disk.state != DiskState::failed) complain("serve", disk.sentence);
        });
        group.on_security_notice(
            [](const SecurityNotice& notice) { complain("serve", notice.sentence); });
        group.on_joined([this, &group](const Joined&) { check_timing(group.spec().timing); });
        group.on_request_done([this](const RequestDone& done) {
            // The library logs the reason.
            if (done.request == stop_request_ && done.error && stops_ && code_ == exit_ok)
                code_ = exit_not_seen;
        });
        group.on_left([this](const Left&) { has_left_ = true; });
        group.on_split([this](const Split&) {
            complain(
                "serve",
                "warning: other servers in this configuration have formed a separate ensemble");
            split_ends_at_ = Clock::now() + split_timeout;
        });
        if (const auto problem = listen(group)) return end_with("serve", *problem);
        while (!has_left_) {
            // Report readiness as soon as the server listens. The first of three servers has no
            // quorum until the second starts, and a start script may wait for the first to be
            // ready.
            manager_.report_ready(slow_stop_.reason().empty() ? status_ : "", stops_);
            wait(group);
            coordinator_.dispatch();
            if (stop_request_ != 0 && !has_left_) follow_stop(group);
            if (Clock::now() >= next_check_at_) check_ensemble(group);
        }
        if (!changes_role_ || code_ != exit_ok) return code_;
        if (const auto problem = ensemble_.take_other_role()) return end_with("serve", *problem);
        return stops_ ? std::optional(exit_ok) : std::nullopt;
    }

private:
    /// Opens the client port and, if enabled, the metrics port. Returns the error on failure.
    std::optional<Error> listen(Group& group) {
        ServeOptions options = config_.serve;
        options.on_status = [this](const ServeStatus& status) { status_ = status.sentence; };
        if (metrics_address_ != "off") {
            auto started = MetricsServer::start(metrics_address_, {&group});
            if (!started)
                return Error{started.error().code, translate_option_names(started.error().message)};
            metrics_ = std::move(*started);
            options.on_metrics = [this](std::vector<ServerMetric> all) {
                metrics_->show(std::move(all));
            };
        }
        const auto port = coordinator_.serve_registry(group, options);
        if (!port) return Error{port.error().code, translate_option_names(port.error().message)};
        std::cout << "listening for clients on port " << *port << std::endl;
        if (metrics_) std::cout << "serving metrics at " << metrics_->url() << std::endl;
        return std::nullopt;
    }
    void check_timing(const Timing& in_use) const {
        if (!states_timing_ || in_use == config_.spec.timing) return;
        complain(
            "serve",
            "warning: the ensemble existed before, or another server's options are slower, so it "
            "keeps its timing (" +
                retime_arguments(in_use) + " ms): to change it, send `retime " +
                retime_arguments(config_.spec.timing) +
                "` through a `quorate member --role observer`");
    }
    void check_ensemble(Group& group) {
        next_check_at_ = Clock::now() + EnsembleManager::check_interval;
        if (stops_ || changes_role_ || has_left_) return;
        if (ensemble_.advance(group)) {
            const Request request = coordinator_.leave_group(group);
            changes_role_ = request.ok();
            if (request) stop_request_ = *request;
        }
        if (Clock::now() < split_ends_at_) return;
        split_ends_at_ = Clock::time_point::max();
        if (group.status().members.size() > 1) return;
        end(exit_refused,
            "the other servers formed a separate ensemble and did not rejoin this server within 10 "
            "s. To keep this server's data and discard what clients wrote to the others: stop the "
            "other servers, delete the directory `quorate` in their dataDir, and start this server "
            "first");
        (void)coordinator_.stop_group(group);
    }
    void wait(Group& group) {
        enum { from_group, from_signals, from_watchdog, to_manager };
        pollfd ready[] = {{coordinator_.descriptor(), POLLIN, 0},
                          {signals_, POLLIN, 0},
                          {manager_.watchdog(), POLLIN, 0},
                          {manager_.waits_for(), POLLOUT, 0}};
        const bool is_alone = config_.ensemble.servers.empty();
        const int idle_ms =
            is_alone ? -1 : static_cast<int>(EnsembleManager::check_interval.count());
        poll(ready, std::size(ready), stops_ ? SlowStop::poll_ms : idle_ms);
        if (ready[from_watchdog].revents != 0)
            manager_.report_alive(std::vector<const Group*>{&group});
        if (ready[from_signals].revents == 0 || read_signal(signals_) == 0) return;
        has_second_signal_ = std::exchange(stops_, true);
        manager_.report_ready(status_, stops_);
        if (const Request request = coordinator_.stop_group(group)) stop_request_ = *request;
    }
    void follow_stop(const Group& group) {
        slow_stop_.update(group, [](const std::string& line) { complain("serve", line); });
        manager_.report_slow_stop(slow_stop_.reason());
        if (!has_second_signal_ || slow_stop_.reason().empty()) return;
        complain("serve", SlowStop::abandoned_by_signal);
        std::_Exit(exit_not_seen);  // The Coordinator's destructor would go on waiting.
    }
    void end(int code, const std::string& why) {
        code_ = code;
        complain("serve", why);
    }

    const ZooConfig& config_;
    const bool states_timing_;
    const std::string metrics_address_;
    const int signals_;
    ServiceManager manager_;
    std::string status_;  ///< the status line for the service manager
    EnsembleManager ensemble_;
    Clock::time_point next_check_at_;
    Clock::time_point split_ends_at_ = Clock::time_point::max();
    Coordinator coordinator_;
    /// The metrics endpoint, or null. Declared after `coordinator_`, so that it is destroyed before
    /// the group that it reads.
    std::unique_ptr<MetricsServer> metrics_;
    int code_ = exit_ok;
    bool stops_ = false;
    bool has_second_signal_ = false;
    RequestId stop_request_ = 0;
    SlowStop slow_stop_;
    bool changes_role_ = false;
    bool has_left_ = false;
};

/// Lets all ports listen as zoo.cfg specifies, like those of Apache's server, with and without
/// keys. A peer port on the loopback stays closed to other accounts. Warns if a process without a
/// key can join the ensemble, and so get around the client ports' addresses or logins.
void open_ports(ZooConfig& config) {
    for (std::string* host : {&config.serve.host, &config.serve.tls.host}) {
        if (host->empty()) *host = "*";
    }
    // No other service needs the peer port of a standalone server.
    if (config.ensemble.servers.empty()) unsetenv("QUORATE_TRUST_SERVICES");
    Security& security = config.member.security;
    if (security.enabled()) return;
    const char* const in_environment = std::getenv("QUORATE_TRUST_NETWORK");
    const bool states_trust = security.trust_network || (in_environment != nullptr &&
                                                         std::string_view(in_environment) == "1");
    // A host name counts as a network address, because it may resolve differently at the join.
    const std::string& listen = config.member.listen;
    const bool is_exposed = !listen.starts_with("tcp://127.") &&
                            !listen.starts_with("tcp://[::1]:") &&
                            !listen.starts_with("tcp://localhost:");
    security.trust_network |= is_exposed;
    const bool needs_login = support::clients_must_authenticate(config.serve);
    if (states_trust ? !needs_login : !is_exposed) return;
    complain("serve",
             std::string("warning: ") +
                 (needs_login ? "clients must authenticate, but other servers need not, so " : "") +
                 "any host that reaches " + config.member.listen +
                 " can join as a server, and then read and change all znodes: set --key and "
                 "--authorized-keys on all servers");
}

/// Returns the exit status. Throws Unusable if an option is invalid.
int serve(const po::variables_map& options) {
    const Values given{options};
    if (!given.has("file") || given.text("file").empty())
        throw Unusable{"no configuration file was given: run quorate serve FILE"};

    // Read the file before take_over_signals(). The file may be a pipe that blocks forever, and a
    // signal must be able to terminate the process during that read.
    auto config = read_zoo_config(given.text("file"));
    if (!config) return end_with("serve", config.error());
    config->member.log.levels.fill(LogLevel::info);
    take_table_options(given, config->spec, config->member);
    const bool states_timing = check_timing_options(given, config->spec.timing);
    if (const auto problem = check_access_to_notes(config->member.data_dir))
        return end_with("serve", *problem);
    const int signals = take_over_signals({SIGINT, SIGTERM, SIGHUP});
    if (const auto problem = allow_descriptors(descriptors_for_clients)) {
        complain("serve", *problem);
        return exit_internal;
    }
    for (const std::string& warning : config->warnings) complain("serve", "warning: " + warning);
    config->member.leave_timeout = Duration::max();
    open_ports(*config);
    config->serve.log = config->member.log;
    const std::string metrics_address =
        given.has("metrics") ? given.text("metrics") : config->metrics;
    std::optional<int> code;
    while (!code) code = Serving(*config, states_timing, metrics_address, signals).run();
    close(signals);
    return *code;
}

}  // namespace

Manual serve_manual() {
    return {.usage = {"serve FILE [OPTION...]"},
            .about =
                "Runs a ZooKeeper-compatible server. FILE is a ZooKeeper configuration file\n"
                "(zoo.cfg). The server forms an ensemble with the servers in the file's server.N\n"
                "lines, or runs standalone if there are none. It stores its data under dataDir,\n"
                "and runs until it receives SIGTERM, SIGINT or SIGHUP.\n",
            .options = serve_options(),
            .chapters = {{"Examples",
                          "  # Run a standalone server for clients on 127.0.0.1:2181.\n"
                          "  printf '%s\\n' dataDir=zk-data clientPort=2181 \\\n"
                          "      clientPortAddress=127.0.0.1 > example.cfg\n"
                          "  quorate serve example.cfg\n"}},
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_cannot_bind, exit_internal,
                          exit_data_dir, exit_output, exit_refused}};
}

int serve_command(const Arguments& arguments) {
    po::options_description described = serve_options().together();
    described.add_options()("file", po::value<std::string>());
    po::positional_options_description positionals;
    positionals.add("file", 1);
    const auto status = parse_options<int>(arguments, described, serve, positionals);
    return run_parsed("serve", serve_manual, status, std::identity());
}

}  // namespace quorate::apps
