// Reference-counted arrays. These functions replace std::allocate_shared<T[]> and its
// _for_overwrite variant, which the standard library of g++ 11 lacks. The fallback for g++ 11 needs
// a second allocation for the reference count.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <type_traits>

#include "base/recycling.h"
#include "quorate/events.h"

namespace quorate::base {

/// Takes ownership of `count` constructed elements that `allocator` has allocated.
template <class T, class Allocator>
std::shared_ptr<T[]> adopt_array(T* first, std::size_t count, Allocator allocator) {
    const auto release = [count](T* elements) {
        std::destroy_n(elements, count);
        Allocator().deallocate(elements, count);
    };
    return {first, release, allocator};
}

/// Returns `count` value-initialized elements.
template <class T>
std::shared_ptr<T[]> shared_array(std::size_t count) {
    RecyclingAllocator<T> allocator;
#if __cpp_lib_shared_ptr_arrays >= 201707L
    return std::allocate_shared<T[]>(allocator, count);
#else
    T* const first = allocator.allocate(count);
    std::uninitialized_value_construct_n(first, count);
    return adopt_array(first, count, allocator);
#endif
}

/// Returns `count` uninitialized elements, without touching their memory.
template <class T, template <class> class Allocator = RecyclingAllocator>
std::shared_ptr<T[]> shared_array_for_overwrite(std::size_t count) {
    static_assert(std::is_trivially_default_constructible_v<T>);
    Allocator<T> allocator;
#if __cpp_lib_shared_ptr_arrays >= 201707L && __cpp_lib_smart_ptr_for_overwrite
    return std::allocate_shared_for_overwrite<T[]>(allocator, count);
#else
    return adopt_array(allocator.allocate(count), count, allocator);
#endif
}

/// Returns a copy of `bytes`, allocated from the memory pool (recycling.h).
inline Payload copy_of(std::string_view bytes) {
    if (bytes.empty()) return {};
    auto owner = shared_array_for_overwrite<char>(bytes.size());
    const std::string_view view(owner.get(), bytes.copy(owner.get(), bytes.size()));
    return {view, std::move(owner)};
}

}  // namespace quorate::base
