// The stage: what is awaited of the members, and what the audience is told.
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
/// What is awaited may depend on the time as well as on what the members say.
constexpr int longest_wait_ms = 25;

/// A UDP port that nobody uses. It is none of those that the system gives to whoever asks for any
/// (ip_local_port_range): somebody might, before the members are there.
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

/// What a member did last, for the sentence about a step that was not seen.
std::string last_of(const DemoMember& member) {
    const std::vector<Json>& all = member.events();
    const std::vector<Json> last(all.end() - std::min<std::ptrdiff_t>(all.size(), 3), all.end());
    const std::string end = member.end().empty() ? "" : " ended with " + member.end() + " and";
    return member.name() + end + " told last " + Json(last).dump();
}

}  // namespace

// The group has a name and a port of its own, so that two demos at the same time don't meet.
DemoStage::DemoStage(std::size_t size, int signals, bool raw, DemoPage* page)
    : size_(size),
      signals_(signals),
      raw_(raw),
      page_(page),
      group_({"--group", "demo." + std::to_string(std::random_device{}() % 100000), "--beacon",
              "127.255.255.255:" + unused_port(), "--size", std::to_string(size), "--vote", "ask",
              "--clock", "monotonic"}) {}

DemoMember& DemoStage::start(const std::string& name) {
    std::vector<std::string> options = group_;
    // It is told where another one is, so that they meet even where a beacon can't.
    const Crowd others = members();
    const Json* met = others.empty() ? nullptr : others[0]->told({{"event", "started"}});
    if (met != nullptr) options.insert(options.end(), {"--seed", met->at("endpoint")});
    cast_.erase(name);
    return cast_.try_emplace(name, name, options).first->second;
}

Crowd DemoStage::members() {
    Crowd running;
    for (auto& [name, member] : cast_) {
        if (!member.may_end()) running.push_back(&member);
    }
    return running;
}

Crowd DemoStage::step(const std::string& heading) {
    step_ = heading;
    return members();
}

void DemoStage::await(const Crowd& crowd, const std::string& expected,
                      const std::function<bool(DemoMember&)>& seen) {
    const std::int64_t deadline_ns = demo_now_ns() + longest_step_ns;
    while (!std::ranges::all_of(crowd, [&](DemoMember* member) { return seen(*member); })) {
        for (const DemoMember* member : members()) {
            if (!member->end().empty()) throw not_seen(last_of(*member));
        }
        if (demo_now_ns() >= deadline_ns) {
            std::string instead;
            for (DemoMember* member : crowd) {
                if (!seen(*member)) instead += (instead.empty() ? " " : "; ") + last_of(*member);
            }
            throw not_seen("expected within 15 s: " + expected + "; seen instead:" + instead);
        }
        wait();
    }
}

std::vector<Json> DemoStage::hear(const Crowd& crowd, const Json& fields) {
    await(crowd, "all tell " + fields.dump(),
          [&](const DemoMember& member) { return member.told(fields) != nullptr; });
    std::vector<Json> events;
    for (const DemoMember* member : crowd) events.push_back(*member->told(fields));
    return events;
}

void DemoStage::ask(const Crowd& crowd, const std::string& command) {
    for (DemoMember* member : crowd) member->command(command);
    await_replies(crowd);
}

void DemoStage::await_replies(const Crowd& crowd) {
    await(crowd, "commands are done", [&](DemoMember& member) {
        const Json* reply = member.reply();
        if (reply == nullptr || reply->at("ok") == true) return reply != nullptr;
        if (reply->at("error") != "no_leader" && reply->at("error") != "no_quorum") {
            throw not_seen(last_of(member));
        }
        const std::int64_t refused_ns = reply->at("t_ns");
        if (demo_now_ns() - refused_ns >= until_asked_again_ns) member.repeat();
        return false;
    });
}

NotSeen DemoStage::not_seen(const std::string& why) const {
    return {"the step \"" + step_ + "\" was not seen: " + why};
}

void DemoStage::await_audience() {
    if (!has_page()) return;
    show_story(false);
    // With --json the standard output has events alone.
    if (raw_) std::cerr << page_->server->url() << '\n';
    write(page_->server->url() + '\n');
    say("Open this in a browser. The story begins when you do, or in 30 s.");
    say("");
    wait_for(until_played_anyway, [this] { return page_->board.was_read(); });
    begin_ns_ = demo_now_ns();
}

void DemoStage::show_group_at(const std::string& endpoint) {
    // The demo's end waits for a question that is under way.
    const InspectorOptions options{.endpoint = endpoint, .timeout = std::chrono::milliseconds(500)};
    if (has_page()) page_->watch.emplace(options, page_->board);
}

void DemoStage::show_story(bool has_ended) {
    page_->board.show("story",
                      {{"story", {{"sentences", page_->sentences}, {"ended", has_ended}}}});
}

void DemoStage::tell(const std::string& text, Colour colour) {
    const Screen screen = Screen::of(STDOUT_FILENO);  // a window may be resized meanwhile
    char time[32];
    std::snprintf(time, sizeof time, "%6lld ms",
                  static_cast<long long>((demo_now_ns() - begin_ns_) / 1'000'000));
    constexpr std::size_t step_columns = 11;
    std::string entry = screen.paint(Colour::faint, time) + "  " + screen.paint(colour, step_);
    // A narrow terminal has no room for the text beside its heading.
    if (screen.columns < 60) {
        entry += "\n  " + screen.wrap(text, 2);
    } else {
        entry += std::string(step_columns - step_.size(), ' ') +
                 screen.wrap(text, std::strlen(time) + 2 + step_columns);
    }
    write(entry);
    if (!has_page()) return;
    page_->sentences.push_back({{"step", step_}, {"text", text}});
    // Once all have left, a page without members is no alarm.
    show_story(members().empty());
    wait_for(page_->pause, [] { return false; });
}

void DemoStage::say(const std::string& text) {
    write(Screen::of(STDOUT_FILENO).wrap(text));
}

void DemoStage::wait_for(Duration time, const std::function<bool()>& is_over) {
    const std::int64_t until_ns = demo_now_ns() + time.count();
    while (demo_now_ns() < until_ns && !is_over()) wait();
}

void DemoStage::write(const std::string& text) {
    if (raw_) return;
    output_.add(text);
    output_.flush();
}

int DemoStage::finish() {
    output_.flush_for(1000);
    return output_.failure();
}

void DemoStage::wait() {
    std::vector<pollfd> fds = {{signals_, POLLIN, 0}, {output_.waits_for(), POLLOUT, 0}};
    for (const auto& [name, member] : cast_) {
        // While nobody takes the raw events, the members' wait: their pipes are their bound.
        const bool heard = member.end().empty() && !output_.full();
        fds.push_back({heard ? member.output() : -1, POLLIN, 0});
    }
    if (poll(fds.data(), fds.size(), longest_wait_ms) < 0) return;  // EINTR
    if (fds[0].revents != 0) throw NotSeen{"interrupted before the end of the story"};
    auto fd = fds.begin() + 2;
    for (auto& [name, member] : cast_) {
        if ((fd++)->revents == 0) continue;
        for (const Json& event : member.read()) {
            if (raw_) output_.add(event.dump() + '\n');
        }
    }
    output_.flush();
    if (output_.broken()) throw NotSeen{"the story can't be written"};
}

}  // namespace quorate::apps
