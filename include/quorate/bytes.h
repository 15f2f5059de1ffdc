// Defines ByteArgument, the parameter through which a request accepts bytes.
//
//   group.send("reset");                                    // a zero-terminated string
//   group.send(std::string_view(buffer, length));
//   group.send(std::as_bytes(std::span(&reading, 1)));      // any contiguous range of bytes
//
// The request copies the bytes, so the caller may reuse them as soon as it returns.
#pragma once

#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "quorate/events.h"

namespace [[gnu::visibility("default")]] quorate {

/// The maximum size of a message or topic that a request copies into memory reserved by
/// join_group(). Longer data needs an allocation.
inline constexpr std::size_t preallocated_message_bytes = 4096;

namespace detail {
template <class T>
concept Byte = std::same_as<T, std::byte> || std::same_as<T, char> || std::same_as<T, unsigned char>;
template <class T>
concept ByteRange = requires(const T& range) {
    requires Byte<std::remove_cvref_t<decltype(*std::data(range))>>;
    { std::size(range) } -> std::convertible_to<std::size_t>;
};
}  // namespace detail

/// Text that converts to std::string_view, or a span, array or vector of bytes. An array of char is
/// treated as text and ends at its first zero byte. A range that converts to std::string but not to
/// std::string_view is not a ByteView: requests convert it and send the resulting string.
template <class T>
concept ByteView = !std::is_convertible_v<const T&, Payload> &&
                   (std::is_convertible_v<const T&, std::string_view> ||
                    (detail::ByteRange<T> && !std::is_convertible_v<const T&, std::string>));

/// A request's message, topic or command. It converts implicitly from a ByteView, from a Payload, and from anything that
/// converts to std::string. Use it only as a parameter, because it may refer to the caller's memory.
///
/// A message of more than preallocated_message_bytes is copied, unless it is a Payload or a std::string rvalue.
class ByteArgument {
public:
    ByteArgument() = default;
    template <class T>
        requires ByteView<std::remove_cvref_t<T>> || std::is_convertible_v<T, Payload> ||
                 std::is_convertible_v<T, std::string_view> || std::is_convertible_v<T, std::string>
    ByteArgument(T&& bytes) {  // NOLINT(bugprone-forwarding-reference-overload): the constraint excludes this class
        if constexpr (std::is_convertible_v<T, Payload>) {
            payload_ = implicitly<Payload>(std::forward<T>(bytes));
            view_ = payload_.view();
        } else if constexpr (std::is_same_v<T, std::string>) {
            view_ = bytes;
            movable_ = &bytes;
        } else if constexpr (std::is_convertible_v<T, std::string_view>) {
            view_ = implicitly<std::string_view>(std::forward<T>(bytes));
        } else if constexpr (std::is_convertible_v<T, std::string>) {
            text_ = implicitly<std::string>(std::forward<T>(bytes));
        } else {
            view_ = {reinterpret_cast<const char*>(std::data(bytes)), std::size(bytes)};
        }
    }
    /// Accepts the arguments of a std::string in braces, such as `{pointer, size}`.
    template <class... Parts>
        requires(sizeof...(Parts) > 1 && std::is_constructible_v<std::string, Parts...>)
    ByteArgument(Parts&&... parts) {
        if constexpr (std::is_constructible_v<std::string_view, Parts...>) {
            view_ = std::string_view(std::forward<Parts>(parts)...);
        } else {
            text_ = std::string(std::forward<Parts>(parts)...);
        }
    }
    ByteArgument(std::initializer_list<char> bytes) : view_(std::data(bytes), bytes.size()) {}
    ByteArgument(std::string_view view, std::shared_ptr<const void> owner) : view_(view), payload_(view, std::move(owner)) {}

private:
    friend class Group;
    friend class Replicated;

    // A cast or an assignment would be ambiguous for a type that converts to many others, such as a JSON value.
    template <class To>
    static To implicitly(std::type_identity_t<To> value) { return value; }

    std::string_view view() const { return text_.empty() ? view_ : text_; }
    /// Returns the payload for one request. A short one is valid only as long as this object, and the request copies it.
    Payload take() {
        if (payload_.size() > 0) return std::move(payload_);
        if (view().size() <= preallocated_message_bytes) return {view(), nullptr};
        if (movable_ != nullptr) return Payload(std::move(*movable_));
        return Payload(text_.empty() ? std::string(view_) : std::move(text_));
    }

    // The bytes are in text_ or, if that is empty, in view_, which refers to payload_ or to the caller's memory.
    std::string_view view_;
    std::string* movable_ = nullptr;  // the caller's rvalue; a short one stays there, so that the request frees nothing
    std::string text_;
    Payload payload_;
};

}  // namespace quorate
