#include "apps/member/registry_commands.h"

#include <algorithm>

#include "apps/common/json_input.h"
#include "apps/common/nearest.h"
#include "support/number.h"

namespace quorate::apps {

namespace {

/// Consumes "--version VERSION" if it comes next. Returns false if VERSION is not a valid number.
bool take_version(Words& words, std::int64_t& version) {
    Words ahead = words;
    if (ahead.next() != "--version") return true;
    const auto read = support::parse_number<std::uint32_t>(ahead.next());
    if (!read) return false;
    version = *read;
    words = ahead;
    return true;
}

/// Returns an error if the next word begins with `--` (which no path does) and is not in `known`.
/// Returns nullopt otherwise.
std::optional<command::Bad> refuse_option(Words words, const std::vector<std::string>& known) {
    constexpr std::size_t max_quoted_bytes = 64;
    const std::string option(words.next().substr(0, max_quoted_bytes));
    const bool is_known = std::find(known.begin(), known.end(), option) != known.end();
    if (!option.starts_with("--") || is_known) return std::nullopt;
    return command::Bad{"has no option " + option + did_you_mean(option, known)};
}

/// Returns the "version" field of `part`, any_version (-1) if it is absent, or nullopt if it is
/// invalid.
std::optional<std::int64_t> version_in(const Json& part) {
    const auto version = part.find("version");
    if (version == part.end()) return any_version;
    constexpr std::int64_t greatest = 0xFFFFFFFF;
    const bool good =
        version->is_number_integer() && *version >= any_version && *version <= greatest;
    return good ? std::optional(version->get<std::int64_t>()) : std::nullopt;
}

Error invalid_part(std::string message) {
    return {ErrorCode::bad_argument, std::move(message)};
}

/// Validates `part`, the JSON object for one operation, and appends that operation to `parts`. A
/// field that does not apply to the operation is accepted only with its default value, so that no
/// condition or data is silently dropped.
Result<> add_part(const Json& part, quorate::Transaction& parts) {
    auto known = check_json_keys(
        part, {"do", "path", "data", "version", "ephemeral", "sequential", "parents"});
    if (!known) return known;
    const auto kind = json_string_at(part, "do");
    if (!kind) return kind.error();
    const bool creates = *kind == "create";
    const bool sets = *kind == "set";
    if (!creates && !sets && *kind != "check" && *kind != "remove") {
        return invalid_part(R"("do" must be check, create, set or remove)");
    }
    const auto path = json_string_at(part, "path");
    if (!path) return path.error();
    auto data = sets || part.contains("data") ? json_bytes_at(part, "data")
                                              : Result<std::string>(std::string());
    if (!data) return data.error();
    if (!creates && !sets && !data->empty()) {
        return invalid_part(R"("data" does not apply to )" + *kind);
    }
    const auto version = version_in(part);
    if (!version) return invalid_part(R"("version" must be an integer from -1 to 4294967295)");
    if (creates && *version != any_version) {
        return invalid_part(R"("version" does not apply to create)");
    }
    for (const std::string flag : {"ephemeral", "sequential", "parents"}) {
        const auto value = part.find(flag);
        if (value == part.end() || *value == false) continue;
        if (!value->is_boolean()) return invalid_part('"' + flag + "\" must be true or false");
        if (!creates) return invalid_part('"' + flag + "\" does not apply to " + *kind);
    }
    if (creates) {
        parts.create(*path, std::move(*data),
                     {.ephemeral = part.value("ephemeral", false),
                      .sequential = part.value("sequential", false),
                      .make_parents = part.value("parents", false)});
    } else if (sets) {
        parts.set(*path, std::move(*data), *version);
    } else if (*kind == "check") {
        parts.check(*path, *version);
    } else {
        parts.remove(*path, *version);
    }
    return Done{};
}

}  // namespace

MemberCommand parse_create(Words words) {
    command::Create create;
    for (Words ahead = words;; words = ahead) {
        const std::string_view option = ahead.next();
        if (option == "--ephemeral") {
            create.options.ephemeral = true;
        } else if (option == "--sequential") {
            create.options.sequential = true;
        } else if (option == "--parents") {
            create.options.make_parents = true;
        } else {
            break;
        }
    }
    if (auto bad = refuse_option(words, {"--ephemeral", "--sequential", "--parents"})) return *bad;
    auto path = words.next_name();
    auto data = Words(words).at_end() ? std::string() : read_data(words);
    if (!path || path->empty() || !data) {
        return command::Bad{"expects [--ephemeral] [--sequential] [--parents] PATH [DATA]"};
    }
    create.path = std::move(*path);
    create.data = std::move(*data);
    return create;
}

MemberCommand parse_announce(Words words) {
    auto path = words.next_name();
    auto data = Words(words).at_end() ? std::string() : read_data(words);
    if (!path || !is_path(*path) || !data) {
        return command::Bad{"expects PATH [DATA], where PATH begins with /"};
    }
    return command::Announce{std::move(*path), std::move(*data)};
}

MemberCommand parse_set(Words words) {
    command::Set set;
    const bool good = take_version(words, set.version);
    if (auto bad = refuse_option(words, {"--version"}); good && bad) return *bad;
    auto path = words.next_name();
    auto data = words.remaining_text().empty() ? std::nullopt : read_data(words);
    if (!good || !path || path->empty() || !data) {
        return command::Bad{
            "expects [--version VERSION] PATH DATA; write empty data as {\"base64\": \"\"}"};
    }
    set.path = std::move(*path);
    set.data = std::move(*data);
    return set;
}

MemberCommand parse_remove(Words words) {
    if (Words ahead = words; ahead.next() == "--recursive") {
        return parse_path<command::RemoveAll>(ahead);
    }
    command::Remove remove;
    const bool good = take_version(words, remove.version);
    if (auto bad = refuse_option(words, {"--version", "--recursive"}); good && bad) return *bad;
    auto path = words.next_name();
    if (!good || !path || path->empty() || !words.at_end()) {
        return command::Bad{"expects [--version VERSION|--recursive] PATH"};
    }
    remove.path = std::move(*path);
    return remove;
}

MemberCommand parse_view(Words words) {
    Words ahead = words;
    const bool only_changes = ahead.next() == "--changes";
    if (!only_changes) {
        if (auto bad = refuse_option(words, {"--changes"})) return *bad;
    }
    MemberCommand parsed = parse_path<command::View>(only_changes ? ahead : words);
    if (auto* view = std::get_if<command::View>(&parsed)) view->only_changes = only_changes;
    return parsed;
}

MemberCommand parse_transaction(Words words) {
    const std::string usage =
        R"(expects a JSON array of parts such as {"do": "set", "path": "...", "data": "...", )"
        R"("version": N}, where "do" is check, create, set or remove)";
    if (Words(words).at_end()) return command::Bad{usage};
    const auto list = parse_strict_json(words.remaining_text());
    if (!list) return command::Bad{usage + "; " + list.error().message};
    if (!list->is_array() || list->empty()) return command::Bad{usage};
    command::Transaction transaction;
    for (std::size_t i = 0; i < list->size(); ++i) {
        if (auto added = add_part((*list)[i], transaction.parts); !added) {
            return command::Bad{usage + "; part " + std::to_string(i + 1) + ": " +
                                added.error().message};
        }
    }
    return transaction;
}

}  // namespace quorate::apps
