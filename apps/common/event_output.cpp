#include "apps/common/event_output.h"

#include <algorithm>

#include "apps/common/encoding.h"
#include "apps/common/level_output.h"
#include "apps/common/option_words.h"
#include "apps/common/wall_time.h"
#include "support/base64.h"
#include "support/milliseconds.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace {

Json describe_properties(const std::vector<Property>& properties) {
    Json all = Json::object();
    for (const Property& property : properties) all[property.name] = describe_bytes(property.value);
    return all;
}

Json members_json(const std::vector<MemberInfo>& members, bool with_alive) {
    Json list = Json::array();
    for (const MemberInfo& member : members) {
        Json entry{{"id", member.id.hex()},
                   {"name", member.name},
                   {"role", to_string(member.role)},
                   {"voter", member.voter}};
        if (with_alive) entry["alive"] = member.alive;
        if (with_alive && !member.endpoint.empty()) entry["endpoint"] = member.endpoint;
        if (!member.properties.empty()) {
            entry["properties"] = describe_properties(member.properties);
        }
        list.push_back(std::move(entry));
    }
    return list;
}

Json describe(const Started& e) {
    return {{"event", "started"}, {"id", e.id.hex()}, {"name", e.name}, {"endpoint", e.endpoint}};
}
Json describe(const Joined& e) {
    return {{"event", "joined"},
            {"incarnation", id_or_null(e.incarnation)},
            {"members", members_json(e.members, false)}};
}
Json describe(const MemberJoined& e) {
    return {{"event", "member_joined"},
            {"id", e.id.hex()},
            {"name", e.name},
            {"role", to_string(e.role)}};
}
Json describe(const MemberLeft& e) {
    return {{"event", "member_left"},
            {"id", e.id.hex()},
            {"name", e.name},
            {"reason", to_string(e.reason)}};
}
Json describe(const LeaderElected& e) {
    return {{"event", "leader_elected"},
            {"leader", e.leader.hex()},
            {"name", e.name},
            {"term", e.term},
            {"epoch", e.epoch},
            {"incarnation", e.incarnation.hex()},
            {"trigger", to_string(e.trigger)}};
}
Json describe(const LeaderLost& e) {
    return {
        {"event", "leader_lost"}, {"leader", e.leader.hex()}, {"term", e.term}, {"epoch", e.epoch}};
}
Json describe(const LeaseChanged& e) {
    return {{"event", "lease"}, {"held", e.held}, {"epoch", e.epoch}, {"term", e.term}};
}
Json describe(const QuorumLost& e) {
    return {{"event", "quorum_lost"}, {"size", e.size}, {"alive", e.alive}};
}
Json describe(const QuorumRegained& e) {
    return {{"event", "quorum_regained"}, {"size", e.size}, {"alive", e.alive}};
}
Json describe(const Evicted& e) {
    return {{"event", "evicted"}, {"incarnation", e.incarnation.hex()}};
}
Json describe(const GroupReset& e) {
    return {{"event", "group_reset"},
            {"previous", e.previous.hex()},
            {"id", e.id.hex()},
            {"carries_state", e.carries_state}};
}
Json describe(const StateRestored& e) {
    return {{"event", "state_restored"},
            {"index", e.index},
            {"members", members_json(e.members, false)}};
}
Json describe(const Split& e) {
    return {{"event", "split"}, {"incarnation", e.incarnation.hex()}, {"other", e.other.hex()}};
}
Json describe(const EventsLost& e) {
    return {{"event", "events_lost"}, {"count", e.count}};
}

Json describe(const Seats& e) {
    return {{"event", "seats"}, {"seats", e.seats}, {"voters", e.voters}, {"may_fail", e.may_fail}};
}
Json describe(const MessagesLost& e) {
    return {{"event", "messages_lost"}, {"from", e.from.hex()}, {"count", e.count}};
}

Json describe(const Message& e) {
    Json json{{"event", "message"},
              {"from", e.from.hex()},
              {"data", describe_bytes(e.data.view())},
              {"ordered", e.ordered}};
    if (e.ordered) json["index"] = e.index;
    json["from_leader"] = e.from_leader;
    if (e.from_leader) {
        json["epoch"] = e.epoch;
        json["term"] = e.term;
    }
    json["sent_ns"] = e.sent_ns;
    json["received_ns"] = e.received_ns;
    json["age_ns"] = e.age.count();
    return json;
}
Json describe(const MessageToLeader& e) {
    return {{"event", "message_to_leader"},          {"from", e.from.hex()},
            {"data", describe_bytes(e.data.view())}, {"sent_ns", e.sent_ns},
            {"received_ns", e.received_ns},          {"age_ns", e.age.count()}};
}
Json describe(const MessageToMember& e) {
    Json json{
        {"event", "message_to_member"}, {"from", e.from.hex()}, {"from_leader", e.from_leader}};
    if (e.from_leader) {
        json["epoch"] = e.epoch;
        json["term"] = e.term;
    }
    json["data"] = describe_bytes(e.data.view());
    json["sent_ns"] = e.sent_ns;
    json["received_ns"] = e.received_ns;
    json["age_ns"] = e.age.count();
    return json;
}
Json describe(const Question& e) {
    return {{"event", "question"},
            {"question", id_or_null(e.question)},
            {"from", e.from.hex()},
            {"data", describe_bytes(e.data.view())}};
}
Json describe(const News& e) {
    return {{"event", "news"},
            {"from", e.from.hex()},
            {"topic", describe_bytes(e.topic)},
            {"data", describe_bytes(e.data.view())},
            {"sent_ns", e.sent_ns},
            {"received_ns", e.received_ns},
            {"age_ns", e.age.count()}};
}
Json describe(const MemberChanged& e) {
    return {{"event", "member_changed"},
            {"id", e.id.hex()},
            {"name", e.name},
            {"properties", describe_properties(e.properties)}};
}
Json describe(const VoteRequest& e) {
    const auto timeout = std::chrono::duration_cast<std::chrono::milliseconds>(e.timeout);
    Json json{{"event", "vote_requested"},
              {"poll", e.poll.hex()},
              {"topic", describe_bytes(e.topic)},
              {"kind", to_string(e.kind)},
              {"subject", to_string(e.subject)}};
    if (e.subject == Subject::action) json["at_ns"] = e.at.count();
    if (!e.machine.empty()) json["machine"] = e.machine;
    json["timeout_ms"] = timeout.count();
    return json;
}
Json describe(const VoteResult& e) {
    Json json{{"event", "vote_result"}, {"poll", e.poll.hex()}, {"outcome", to_string(e.outcome)},
              {"yes", e.yes_votes},     {"no", e.no_votes},     {"electorate", e.electorate},
              {"absent", e.absent},     {"index", e.index}};
    for (const MemberId& id : e.unsynchronised) json["unsynchronised"].push_back(id.hex());
    if (!e.undecided.empty()) json["undecided"] = e.undecided;
    if (e.min_yes_unreachable) json["min_yes_unreachable"] = true;
    return json;
}
Json describe(const ActionDue& e) {
    return {{"event", "action_due"},
            {"poll", e.poll.hex()},
            {"topic", describe_bytes(e.topic)},
            {"scheduled_ns", e.scheduled.count()},
            {"actual_ns", e.actual.count()}};
}
Json describe(const ActionMissed& e) {
    return {{"event", "action_missed"},
            {"poll", e.poll.hex()},
            {"topic", describe_bytes(e.topic)},
            {"scheduled_ns", e.scheduled.count()},
            {"reason", translate_option_names(e.reason)}};
}
Json describe(const ActionCancelled& e) {
    return {{"event", "action_cancelled"},
            {"poll", e.poll.hex()},
            {"topic", describe_bytes(e.topic)},
            {"scheduled_ns", e.scheduled.count()}};
}
Json describe(const Replay& e) {
    return Json{{"event", "replay"}, {"from", e.from}};
}
Json describe(const DiskChanged& e) {
    return {{"event", "disk"},
            {"state", to_string(e.state)},
            {"sentence", translate_option_names(e.sentence)}};
}
Json describe(const Left&) {
    return {{"event", "left"}};
}
Json describe(const RequestDone&) {
    return nullptr;
}
Json describe(const SecurityNotice&) {
    return nullptr;
}
Json describe(const Refused&) {
    return nullptr;
}

std::int64_t monotonic_ns() {
    return Duration(std::chrono::steady_clock::now().time_since_epoch()).count();
}

/// Invalid UTF-8 where there should be none (a name) is replaced: a line must come out whatever
/// comes.
std::string dump(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

/// Fields whose values are ids, or lists of them. (What members say may look like one.)
bool holds_ids(std::string_view field) {
    constexpr std::string_view all[] = {"id",      "leader",      "from",  "unsynchronised",
                                        "poll",    "incarnation", "other", "previous",
                                        "question"};
    return std::find(std::begin(all), std::end(all), field) != std::end(all);
}

/// A field's value as people read it.
class Reader {
public:
    explicit Reader(const std::vector<MemberInfo>& members) : members_(members) {}

    std::string read(std::string_view field, const Json& value) const {
        if (value.is_array()) return read_list(field, value);
        if (!value.is_string()) return dump(value);
        const auto text = value.get<std::string>();
        return holds_ids(field) ? called(text) : text;
    }

private:
    std::string read_list(std::string_view field, const Json& list) const {
        std::string text;
        for (const Json& entry : list) {
            text += text.empty() ? "" : ", ";
            text += entry.contains("ok") ? read_part(entry)
                    : entry.is_object()  ? read_member(entry)
                                         : read(field, entry);
        }
        return text.empty() ? "none" : text;
    }
    /// What became of a part of a transaction: "ok /queue/n-0000000000", "bad_version".
    static std::string read_part(const Json& part) {
        if (!part["ok"]) return part.value("error", "failed");
        const std::string path = part.value("path", "");
        return path.empty() ? "ok" : "ok " + path;
    }
    /// "name (id, voter)" and the like.
    std::string read_member(const Json& member) const {
        const std::string role = member.value("role", "member");
        std::string text = member.value("name", "") + " (" + short_id(member.value("id", ""));
        if (role != "member") text += ", " + role;
        if (member.value("voter", false)) text += ", voter";
        if (!member.value("alive", true)) text += ", silent";
        return text + ")";
    }
    std::string called(const std::string& id) const {
        const auto sought = MemberId::from_hex(id);
        const auto found = std::find_if(members_.begin(), members_.end(), [&](const auto& member) {
            return sought && member.id == *sought;
        });
        if (found == members_.end()) return short_id(id);
        return found->name + " (" + short_id(id) + ")";
    }

    const std::vector<MemberInfo>& members_;
};

}  // namespace

Json describe_bytes(std::string_view data) {
    if (is_utf8(data)) return std::string(data);
    return Json{{"base64", support::to_base64(data)}};
}

std::optional<std::string> read_bytes(const Json& described) {
    if (described.is_string()) return described.get<std::string>();
    if (!described.is_object() || described.size() != 1) return std::nullopt;
    const auto encoded = described.find("base64");
    if (encoded == described.end() || !encoded->is_string()) return std::nullopt;
    return support::from_base64(encoded->get<std::string>());
}

std::optional<Json> describe_event(const Event& event) {
    Json json = std::visit([](const auto& value) { return describe(value); }, event);
    if (json.is_null()) return std::nullopt;
    return json;
}

Json describe_success(const CommandName& command) {
    return {{"event", "reply"}, {"command", command.word}, {"seq", command.seq}, {"ok", true}};
}

Json describe_failure(const CommandName& command, std::string_view error,
                      const std::string& message) {
    return {{"event", "reply"}, {"command", command.word}, {"seq", command.seq},
            {"ok", false},      {"error", error},          {"message", message_for_user(message)}};
}

std::string_view error_word(ErrorCode code) {
    switch (code) {
        case ErrorCode::bad_argument:
            return "bad_command";
        // What ends with the incarnation or with this member's stay may have happened before.
        case ErrorCode::left:
        case ErrorCode::lost:
        case ErrorCode::cannot_bind:
        case ErrorCode::internal:
            return "unknown_outcome";
        default:
            return to_string(code);
    }
}

void add_status(Json& reply, const GroupStatus& status) {
    reply["id"] = status.id.hex();
    reply["state"] = to_string(status.state);
    reply["leader"] = id_or_null(status.leader);
    reply["lease"] = status.lease;
    // Not in answers to questions from outside: it is a time of the member's own machine.
    const Duration until = status.lease_until.time_since_epoch();
    if (until != Duration::zero()) reply["lease_until_ns"] = until.count();
    reply["term"] = status.term;
    reply["epoch"] = status.epoch;
    reply["incarnation"] = id_or_null(status.incarnation);
    reply["commit_index"] = status.commit_index;
    reply["members"] = members_json(status.members, true);
    reply["quorum"] = status.quorum;
    reply["may_fail"] = status.may_fail;
    if (!status.keys_differ.empty()) reply["keys_differ"] = status.keys_differ;
    add_protocol_level(reply, status);
    if (!status.join_problem.empty()) reply["join_problem"] = status.join_problem;
    if (!status.waiting_for.empty()) reply["waiting_for"] = status.waiting_for;
    if (!status.other_leader.empty()) reply["other_leader"] = status.other_leader;
    if (status.silent_holder) reply["silent_holder"] = true;
    if (!status.timing) return;
    const auto add_timing = [&](const char* name, Duration time) {
        const bool is_whole = time % std::chrono::milliseconds(1) == Duration::zero();
        reply["timing"][name] =
            is_whole ? Json(support::whole_ms(time)) : Json(support::fractional_ms(time));
    };
    add_timing("heartbeat_ms", status.timing->heartbeat);
    add_timing("election_min_ms", status.timing->election_min);
    add_timing("election_max_ms", status.timing->election_max);
    add_timing("peer_timeout_ms", status.timing->peer_timeout);
    reply["disk_full"] = status.disk_full;
    reply["disk_stalled"] = status.disk_stalled;
    reply["clock_offset_ns"] = status.clock_offset ? Json(status.clock_offset->count()) : Json();
    reply["clock_offset_error_ns"] =
        status.clock_offset ? Json(status.clock_offset_error.count()) : Json();
}

std::string short_id(const std::string& digits) {
    return digits.substr(0, 8);
}

std::string format_line(Style style, const std::string& group, const Json& described,
                        const std::vector<MemberInfo>& members) {
    if (style == Style::json) {
        Json line{{"event", described["event"]}, {"t_ns", monotonic_ns()}, {"group", group}};
        line.update(described);
        return dump(line) + '\n';
    }
    // Where the line has the name already, it is not said twice.
    const std::vector<MemberInfo> nobody;
    const Reader reader(described.contains("name") ? nobody : members);
    const Duration now = std::chrono::system_clock::now().time_since_epoch();
    std::string line =
        wall_time(now.count(), 6, false) + ' ' + described["event"].get<std::string>();
    for (const auto& [field, value] : described.items()) {
        if (field != "event") line += "  " + field + ' ' + reader.read(field, value);
    }
    // A service's events are its log, so each must be one harmless line, even in a pipe.
    for (char& c : line) {
        if (c == '\n' || c == '\r') c = ' ';
    }
    return support::escaped(line, "\t") + '\n';
}

}  // namespace quorate::apps
