// The demo's harness: waits for the members' events, and prints the narration.
#include "apps/demo/demo.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <random>

namespace quorate::apps {

namespace {

constexpr std::int64_t longest_step_ns = 15'000'000'000;
constexpr std::int64_t until_asked_again_ns = 50'000'000;
constexpr Duration until_played_anyway = std::chrono::seconds(30);
/// The poll() timeout. It is short because an awaited condition can become true as time passes,
/// without any event.
constexpr int longest_wait_ms = 25;

/// Returns an unused UDP port below the default ephemeral range (ip_local_port_range). A port
/// within that range could be assigned to another process before the members bind it.
std::string unused_port() {
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    unsigned port = 20000 + std::random_device{}() % 12000;
    do {
        address.sin_port = htons(static_cast<std::uint16_t>(++port));
    } while (bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 && port < 32767);
    close(fd);
    return std::to_string(port);
}

/// Returns the member's last three events and its exit status, if any, for an error message.
std::string last_of(const DemoMember& member) {
    const std::vector<Json>& all = member.events();
    const std::vector<Json> last(all.end() - std::min<std::ptrdiff_t>(all.size(), 3), all.end());
    const std::string end = member.end().empty() ? "" : " ended with " + member.end() + " and";
    return member.name() + end + " last reported " + Json(last).dump();
}

}  // namespace

// The group gets a random name and beacon port, so that concurrent demos do not interfere.
DemoHarness::DemoHarness(std::size_t size, int signals, bool raw, DemoPage* page)
    : size_(size),
      signals_(signals),
      raw_(raw),
      page_(page),
      group_({"--group", "demo." + std::to_string(std::random_device{}() % 100000), "--beacon",
              "127.255.255.255:" + unused_port(), "--size", std::to_string(size), "--vote", "ask",
              "--clock", "monotonic"}) {}

DemoMember& DemoHarness::start(const std::string& name) {
    std::vector<std::string> options = group_;
    // Pass a running member as a seed, so that discovery works even if the beacon does not.
    const MemberList others = members();
    const Json* met = others.empty() ? nullptr : others[0]->reported({{"event", "started"}});
    if (met != nullptr) options.insert(options.end(), {"--seed", met->at("endpoint")});
    members_.erase(name);
    return members_.try_emplace(name, name, options).first->second;
}

MemberList DemoHarness::members() {
    MemberList running;
    for (auto& [name, member] : members_) {
        if (!member.may_end()) running.push_back(&member);
    }
    return running;
}

MemberList DemoHarness::step(const std::string& heading) {
    step_ = heading;
    return members();
}

void DemoHarness::await(const MemberList& targets, const std::string& expected,
                        const std::function<bool(DemoMember&)>& seen) {
    const std::int64_t deadline_ns = demo_now_ns() + longest_step_ns;
    while (!std::ranges::all_of(targets, [&](DemoMember* member) { return seen(*member); })) {
        for (const DemoMember* member : members()) {
            if (!member->end().empty()) throw step_failed(last_of(*member));
        }
        if (demo_now_ns() >= deadline_ns) {
            std::string instead;
            for (DemoMember* member : targets) {
                if (!seen(*member)) instead += (instead.empty() ? " " : "; ") + last_of(*member);
            }
            throw step_failed("timed out after 15 s waiting until " + expected + ";" + instead);
        }
        wait();
    }
}

std::vector<Json> DemoHarness::await_event(const MemberList& targets, const Json& fields) {
    await(targets, "each member reports " + fields.dump(),
          [&](const DemoMember& member) { return member.reported(fields) != nullptr; });
    std::vector<Json> events;
    for (const DemoMember* member : targets) events.push_back(*member->reported(fields));
    return events;
}

void DemoHarness::run_on_each(const MemberList& targets, const std::string& command) {
    for (DemoMember* member : targets) member->command(command);
    await_replies(targets);
}

void DemoHarness::await_replies(const MemberList& targets) {
    await(targets, "the members' commands succeed", [&](DemoMember& member) {
        const Json* reply = member.reply();
        if (reply == nullptr || reply->at("ok") == true) return reply != nullptr;
        if (reply->at("error") != "no_leader" && reply->at("error") != "no_quorum") {
            throw step_failed(last_of(member));
        }
        const std::int64_t refused_ns = reply->at("t_ns");
        if (demo_now_ns() - refused_ns >= until_asked_again_ns) member.repeat();
        return false;
    });
}

StepFailed DemoHarness::step_failed(const std::string& why) const {
    return {"step \"" + step_ + "\" failed: " + why};
}

void DemoHarness::await_browser() {
    if (!has_page()) return;
    publish_narration(false);
    // With --json, standard output carries only events, so print the URL to standard error.
    if (raw_) std::cerr << page_->server.url << '\n';
    write(page_->server.url + '\n');
    print_paragraph(
        "Open this URL in a browser. The demo starts when the page loads, or after 30 s.");
    print_paragraph("");
    wait_for(until_played_anyway, [this] { return page_->board.was_read(); });
    begin_ns_ = demo_now_ns();
}

void DemoHarness::show_group_at(const std::string& endpoint) {
    // Use a short timeout, because the demo waits for pending queries when it exits.
    const InspectorOptions options{.endpoint = endpoint, .timeout = std::chrono::milliseconds(500)};
    if (has_page()) page_->watch.emplace(options, page_->board);
}

void DemoHarness::publish_narration(bool has_ended) {
    page_->board.show("story",
                      {{"story", {{"sentences", page_->sentences}, {"ended", has_ended}}}});
}

void DemoHarness::narrate(const std::string& text, Colour colour) {
    const Screen screen = Screen::of(STDOUT_FILENO);  // the terminal may have been resized
    char time[32];
    std::snprintf(time, sizeof time, "%6lld ms",
                  static_cast<long long>((demo_now_ns() - begin_ns_) / 1'000'000));
    constexpr std::size_t step_columns = 11;
    std::string entry = screen.paint(Colour::faint, time) + "  " + screen.paint(colour, step_);
    // On a narrow terminal, print the text below its heading.
    if (screen.columns < 60) {
        entry += "\n  " + screen.wrap(text, 2);
    } else {
        entry += std::string(step_columns - step_.size(), ' ') +
                 screen.wrap(text, std::strlen(time) + 2 + step_columns);
    }
    write(entry);
    if (!has_page()) return;
    page_->sentences.push_back({{"step", step_}, {"text", text}});
    // Mark the demo as ended once all members have left, so that the page reports no outage.
    publish_narration(members().empty());
    wait_for(page_->pause, [] { return false; });
}

void DemoHarness::print_paragraph(const std::string& text) {
    write(Screen::of(STDOUT_FILENO).wrap(text));
}

void DemoHarness::wait_for(Duration time, const std::function<bool()>& is_over) {
    const std::int64_t until_ns = demo_now_ns() + time.count();
    while (demo_now_ns() < until_ns && !is_over()) wait();
}

void DemoHarness::write(const std::string& text) {
    if (raw_) return;
    output_.add(text);
    output_.flush();
}

int DemoHarness::finish() {
    output_.flush_for(1000);
    return output_.failure();
}

void DemoHarness::wait() {
    std::vector<pollfd> fds = {{signals_, POLLIN, 0}, {output_.waits_for(), POLLOUT, 0}};
    for (const auto& [name, member] : members_) {
        // Backpressure: while standard output is full, leave the members' events in their pipes.
        const bool heard = member.end().empty() && !output_.full();
        fds.push_back({heard ? member.output() : -1, POLLIN, 0});
    }
    if (poll(fds.data(), fds.size(), longest_wait_ms) < 0) return;  // EINTR
    if (fds[0].revents != 0) throw StepFailed{"interrupted by a signal before the demo finished"};
    auto fd = fds.begin() + 2;
    for (auto& [name, member] : members_) {
        if ((fd++)->revents == 0) continue;
        for (const Json& event : member.read()) {
            if (raw_) output_.add(event.dump() + '\n');
        }
    }
    output_.flush();
    if (output_.failure() != 0) throw StepFailed{"cannot write to standard output"};
}

}  // namespace quorate::apps
