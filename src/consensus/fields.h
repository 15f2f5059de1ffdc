// Lets one list of fields decode, validate, measure and encode a record.
//
//   void describe(Fields<schema_log::Resize> fields, Resize& resize) {
//       ID(Requester, resize.requester, required);
//       FIELD(Request, resize.request);
//       FIELD(Size, resize.size, GroupSpec::max_size);
//       fields.require(resize.size > 0, "invalid group size");
//   }
//
// A macro's first argument is the field's name in the schema, capitalized as in Cap'n Proto's
// accessors, so a wrong name or type does not compile. The macros refer to the parameter `fields`.
//
// - Only decoding checks the bounds, and it throws Invalid or kj::Exception.
// - A description may modify its record only if fields.reads(), because the other passes receive a
//   const record that other threads may share.
// - Decoding reuses a variant's alternative and a list of the right size. The record must therefore
//   be new, unless its description assigns every field, as that of a ChangeRegistry does.
// - Cap'n Proto allocates texts, lists and structs in the order of the description. Reordering them
//   changes the encoded bytes, although not their meaning.
// - The description above is compiled once, and tests at each field which pass is running. That
//   takes about half as long again as code for one pass. The description of a frequent record is
//   therefore a template on the Mode, and so are all descriptions that lead to it.
//
// This header includes Cap'n Proto, so only code that encodes or decodes should include it.
#pragma once

#include <optional>
#include <type_traits>
#include <variant>

#include "consensus/flat_message.h"
#include "consensus/schema_values.h"

namespace quorate::consensus {

/// The reason why a decoder rejects its input. It never leaves a module's decoding function.
struct Invalid {
    const char* what;
};

[[noreturn, gnu::noinline]] inline void reject(const char* what) {
    throw Invalid{what};
}

inline void require(bool condition, const char* what) {
    if (!condition) reject(what);
}

// A field's bound is a predicate, a maximum size, or a maximum value such as the last enumerator.

/// The bound of an id that must not be null.
inline constexpr auto required = [](const auto& id) { return static_cast<bool>(id); };

/// The inclusive bounds of a time.
struct TimeRange {
    base::Nanos min;
    base::Nanos max = base::never - base::Nanos(1);
    bool operator()(base::Nanos time) const { return min <= time && time <= max; }
    bool operator()(std::int64_t ns) const { return (*this)(base::Nanos(ns)); }
};
inline constexpr TimeRange valid_time{base::Nanos(0)};

template <class Value, class Bound>
bool is_within(const Value& value, const Bound& bound) {
    if constexpr (std::is_invocable_v<const Bound&, const Value&>) {
        return bound(value);
    } else if constexpr (requires { value.size(); }) {
        return value.size() <= bound;
    } else {
        return value <= bound;
    }
}

/// Returns `value` as the type `Wire` of its field.
template <class Wire, class Value, class... Bound>
Wire encoded(const Value& value, const Bound&...) {
    if constexpr (std::is_same_v<Wire, capnp::Text::Reader>) {
        return as_text(value);
    } else if constexpr (std::is_same_v<Value, Payload>) {
        return as_data(value.view());
    } else if constexpr (std::is_same_v<Wire, capnp::Data::Reader>) {
        return as_data(value);
    } else if constexpr (std::is_same_v<Value, base::Nanos>) {
        return value.count();
    } else {
        return static_cast<Wire>(value);
    }
}

// Inlining these would slow the build.

template <class Text>
[[gnu::noinline]] void assign_bytes(Text& text, std::string_view bytes) {
    text = bytes;
}

template <class Values>
[[gnu::noinline]] void allocate_list(Values& values, std::size_t size) {
    values = Values(size);
}

/// The kind of a pass, if it is known at compile time.
enum class Mode : std::uint8_t { any, read, measure, write };

template <class Schema, Mode mode = Mode::any>
struct Fields;

/// One run of a description. It decodes if `owner` is set, measures if `words` is set, and
/// otherwise encodes.
template <Mode mode>
struct Pass {
    const std::shared_ptr<const void>* owner = nullptr;  ///< keeps decoded payloads alive
    std::size_t* words = nullptr;

    bool reads() const { return mode == Mode::any ? owner != nullptr : mode == Mode::read; }
    bool measures() const { return mode == Mode::any ? words != nullptr : mode == Mode::measure; }
    bool writes() const { return !reads() && !measures(); }
    /// Rejects the record if the pass decodes and `condition` is false.
    void require(bool condition, const char* what) const {
        consensus::require(condition || !reads(), what);
    }
    /// Returns whether to process a text or list that the encoding omits if it is empty.
    template <class Value>
    bool carries(const Value& value) const {
        return reads() || value.size() != 0;
    }
    /// Returns whether `value` is set. Decoding first sets or resets it according to `is_encoded`.
    template <class Value>
    bool is_present(std::optional<Value>& value, bool is_encoded) const {
        if (reads()) is_encoded ? void(value.emplace()) : value.reset();
        return value.has_value();
    }

    // Only the macros use the remaining functions.

    template <class Wire, class Value, class... Bound>
    void decode(Wire wire, const char* problem, Value& value, const Bound&... bound) const {
        if constexpr (std::is_same_v<Value, Payload>) {
            value = Payload(view(wire), *owner);
        } else if constexpr (std::is_class_v<Wire>) {
            assign_bytes(value, view(wire));
        } else if constexpr (std::is_enum_v<Wire>) {
            consensus::require(read_enum(wire, bound..., value), problem);
        } else {
            static_assert(sizeof(Value) >= sizeof(Wire), "decoding must not truncate");
            value = static_cast<Value>(wire);
        }
        consensus::require((is_within(value, bound) && ...), problem);
    }

    template <class Value, class... Bound>
    void measure(const Value& value, const Bound&...) const {
        if constexpr (requires { value.size(); }) *words += words_for(value.size() + 1);
    }

    template <class Reader, class Builder, class SomeId, class... Bound>
    void id(Reader reader, Builder builder, const char* problem, SomeId& value,
            const Bound&... bound) const {
        if (writes()) return write_id(builder, value);
        if (!reads()) return void(*words += capnp::sizeInWords<schema_log::Id>());
        value = read_id<SomeId>(reader);
        consensus::require((bound(value) && ...), problem);
    }

    template <class Reader, class Schema = typename Reader::Reads>
    Fields<Schema, mode> nested(Reader reader, typename Schema::Builder builder) const {
        if (measures()) *words += capnp::sizeInWords<Schema>();
        return {*this, reader, builder};
    }

    template <class Reader, class Builder, class Values, class Visit>
    void each(Reader reader, Builder builder, const char* problem, Values& values,
              std::size_t max_size, const Visit& visit) const {
        using Element = decltype(reader[0]);
        if (reads()) {
            consensus::require(reader.size() <= max_size, problem);
            for (const Element element : reader)
                visit(Pass<Mode::read>{owner}.nested(element, nullptr),
                      decltype(&*values.begin()){});
        } else if (measures()) {
            ++*words;  // for the list's tag
            for (auto& value : values)
                visit(Pass<Mode::measure>{nullptr, words}.nested(Element(), nullptr), &value);
        } else {
            unsigned i = 0;
            for (auto& value : values)
                visit(Pass<Mode::write>{}.nested(Element(), builder[i++]), &value);
        }
    }

    template <class Reader, class Builder, class Describe, class Values, class... More>
    void list(Reader reader, Builder builder, const Describe& describe, const char* problem,
              Values& values, std::size_t max_size, const More&... more) const {
        using Wire = decltype(reader[0]);
        if (reads()) {
            consensus::require(reader.size() <= max_size, problem);
            if (values.size() != reader.size()) allocate_list(values, reader.size());
        }
        if constexpr (std::is_same_v<Wire, schema_log::Id::Reader>) {
            if (measures()) *words += 1 + values.size() * capnp::sizeInWords<schema_log::Id>();
            if (writes()) write_ids(builder, values);
            for (unsigned i = 0; i < reader.size(); ++i) values[i] = read_id<MemberId>(reader[i]);
        } else if constexpr (std::is_class_v<Wire> && !std::is_same_v<Wire, capnp::Text::Reader>) {
            if (measures()) ++*words;  // for the list's tag
            for (unsigned i = 0; i < values.size(); ++i) {
                describe(nested(reads() ? reader[i] : Wire(), writes() ? builder[i] : nullptr),
                         values[i], more...);
            }
        } else {
            elements(reader, builder, problem, values, more...);
        }
    }

    template <class Reader, class Builder, class Values, class... Bound>
    [[gnu::noinline]] void elements(Reader reader, Builder builder, const char* problem,
                                    Values& values, const Bound&... bound) const {
        if (measures()) *words += values.size();  // for each number, or pointer to a text
        for (unsigned i = 0; i < values.size(); ++i) {
            reads()    ? decode(reader[i], problem, values[i], bound...)
            : writes() ? builder.set(i, encoded<decltype(reader[0])>(values[i]))
                       : measure(values[i]);
        }
    }
};

/// A pass over one struct of a schema. Unless the pass decodes, `reader` returns default values.
template <class Schema, Mode mode>
struct Fields : Pass<mode> {
    typename Schema::Reader reader;
    typename Schema::Builder builder;  ///< null unless writes()

    operator Fields<Schema>() const requires(mode != Mode::any) {
        return {{this->owner, this->words}, reader, builder};
    }
};

/// Returns the alternative `Type` of `variant`, or null if it holds another. Decoding instead
/// returns null unless `is_encoded`, and creates that alternative if `variant` holds another.
template <class Type, Mode mode, class Variant>
Type* select_case(const Pass<mode>& pass, Variant& variant, bool is_encoded) {
    if (!pass.reads()) return std::get_if<Type>(&variant);
    if (!is_encoded) return nullptr;
    auto* const held = std::get_if<Type>(&variant);
    return held != nullptr ? held : &variant.template emplace<Type>();
}

// These three run the overload of describe() that argument-dependent lookup finds.

template <class Reader, class Record, class... More>
void read_record(Reader reader, const std::shared_ptr<const void>& owner, Record& record,
                 const More&... more) {
    describe(Pass<Mode::read>{.owner = &owner}.nested(reader, nullptr), record, more...);
}

template <class Builder, class Record, class... More>
void write_record(Builder builder, const Record& record, const More&... more) {
    describe(Fields<typename Builder::Builds, Mode::write>{{}, {}, builder},
             const_cast<Record&>(record), more...);
}

/// Returns an upper bound on the words that write_record() needs, including the struct itself.
template <class Schema, class Record, class... More>
std::size_t record_words(const Record& record, const More&... more) {
    std::size_t words = 0;
    describe(Pass<Mode::measure>{.words = &words}.nested(typename Schema::Reader(), nullptr),
             const_cast<Record&>(record), more...);
    return words;
}

}  // namespace quorate::consensus

#define FIELD_TYPE(Name) decltype(fields.reader.get##Name())
#define FIELD_ACCESS(Name, ...)                                      \
    fields.reads() ? fields.reader.get##Name() : FIELD_TYPE(Name)(), \
        fields.writes() ? fields.builder.init##Name(__VA_ARGS__) : nullptr

/// FIELD(Name, value[, bound]) describes a number, enumerator, time, text or blob.
#define FIELD(Name, ...)                                                                          \
    (fields.reads() ? fields.decode(fields.reader.get##Name(), "invalid " #Name, __VA_ARGS__)     \
     : fields.writes()                                                                            \
         ? fields.builder.set##Name(::quorate::consensus::encoded<FIELD_TYPE(Name)>(__VA_ARGS__)) \
         : fields.measure(__VA_ARGS__))

/// ID(Name, id[, required]) describes an id.
#define ID(Name, ...) fields.id(FIELD_ACCESS(Name, ), "missing " #Name, __VA_ARGS__)

/// RECORD(Name, record[, more...]) describes a struct or group, and passes `more` to describe().
#define RECORD(Name, ...) describe(fields.nested(FIELD_ACCESS(Name, )), __VA_ARGS__)

/// LIST(Name, vector, max_size[, more...]) treats each element as FIELD or RECORD would.
#define LIST(Name, values, ...)                                                                    \
    fields.list(                                                                                   \
        FIELD_ACCESS(Name, ::quorate::consensus::count_of((values).size())),                       \
        [](auto element, auto&... rest) { describe(element, rest...); }, "invalid " #Name, values, \
        __VA_ARGS__)

/// EACH(Name, container, max_size, visit) describes a list of structs that LIST cannot fill, such
/// as a map. It calls visit(fields, element) for each struct. If the pass decodes, `element` is
/// null, and `visit` must store the struct itself. Its `fields` have a fixed Mode.
#define EACH(Name, values, ...)                                                      \
    fields.each(FIELD_ACCESS(Name, ::quorate::consensus::count_of((values).size())), \
                "invalid " #Name, values, __VA_ARGS__)

/// Describes a struct that is null if the std::optional `value` is not set.
#define OPTIONAL(Name, value) \
    (fields.is_present(value, fields.reader.has##Name()) ? RECORD(Name, *(value)) : void())

/// Describes a Bool that states whether the std::optional `value` is set, and returns that.
#define FLAG(Name, value)                                                      \
    (fields.writes() ? fields.builder.set##Name((value).has_value()) : void(), \
     fields.is_present(value, fields.reader.get##Name()))

/// Returns the alternative `Type` of `variant` if it is the union's member Name, or else null.
#define CASE(Name, Type, variant) \
    ::quorate::consensus::select_case<Type>(fields, variant, fields.reader.is##Name())
