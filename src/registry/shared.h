// Reference-counted pointers with copy-on-write. All versions of a tree that contain an object
// share it, and it is freed with the last reference. An object never changes while it is shared.
//
//   Shared<Text> text = make_text("hello");
//   Shared<Text> same = text;         // a second reference to the same object
//
// The counts are not atomic. Only one thread at a time may create, copy or drop references within a
// tree and all trees that share objects with it. Other threads may read an object concurrently,
// provided that a reference keeps it alive until they finish.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>
#include <utility>

#include "base/recycling.h"

namespace quorate::registry {

/// The base class of objects that Shared can point to. A derived class must define
/// `allocated_size()`, which returns the size of its allocation in bytes.
struct RefCounted {
    RefCounted() = default;
    RefCounted(const RefCounted&) {}  ///< A copy starts with no references.
    RefCounted& operator=(const RefCounted&) { return *this; }

    mutable std::uint32_t references = 0;
};

template <class T>
class Shared {
public:
    Shared() = default;
    Shared(const Shared& other) : part_(other.part_) {
        if (part_) ++part_->references;
    }
    Shared(Shared&& other) noexcept : part_(std::exchange(other.part_, nullptr)) {}
    Shared& operator=(Shared other) noexcept {
        std::swap(part_, other.part_);
        return *this;
    }
    ~Shared() {
        if (!part_ || --part_->references != 0) return;
        const std::size_t allocated_size = part_->allocated_size();
        part_->~T();
        base::give_block_back(const_cast<T*>(part_), allocated_size);
    }

    /// Constructs a T in a new block of `allocated_size` bytes.
    template <class... Arguments>
    static Shared make_in(std::size_t allocated_size, Arguments&&... arguments) {
        void* block = base::take_block(allocated_size);
        return Shared(new (block) T(std::forward<Arguments>(arguments)...));
    }
    template <class... Arguments>
    static Shared make(Arguments&&... arguments) {
        return make_in(sizeof(T), std::forward<Arguments>(arguments)...);
    }

    /// Returns the object for modification, after replacing it with a copy if it has other
    /// references. The pointer must not be null, and must not itself be stored in a shared object.
    T& unshare() {
        if (part_->references > 1) *this = make(*part_);
        return const_cast<T&>(*part_);
    }

    const T* get() const { return part_; }
    const T& operator*() const { return *part_; }
    const T* operator->() const { return part_; }
    explicit operator bool() const { return part_ != nullptr; }
    /// Compares the pointers, not the values.
    bool operator==(const Shared& other) const { return part_ == other.part_; }

private:
    explicit Shared(const T* part) : part_(part) { ++part_->references; }

    const T* part_ = nullptr;
};

/// An immutable byte string, stored in the same allocation as its reference count.
class Text : public RefCounted {
public:
    explicit Text(std::string_view bytes) : size_(static_cast<std::uint32_t>(bytes.size())) {
        bytes.copy(reinterpret_cast<char*>(this + 1), bytes.size());
    }
    std::string_view view() const { return {reinterpret_cast<const char*>(this + 1), size_}; }
    std::size_t allocated_size() const { return sizeof(Text) + size_; }

private:
    std::uint32_t size_;
};

/// Returns a copy of `bytes` as a Text, or null if `bytes` is empty.
inline Shared<Text> make_text(std::string_view bytes) {
    if (bytes.empty()) return {};
    return Shared<Text>::make_in(sizeof(Text) + bytes.size(), bytes);
}
inline std::string_view view(const Shared<Text>& text) {
    return text ? text->view() : std::string_view();
}

}  // namespace quorate::registry
