// The fuzzers' build and script/lint include this first. Cap'n Proto 0.9's <capnp/blob.h> compares
// a `const char*` with a kj::StringPtr, for which clang finds no operator in C++20 (P2468).
#pragma once

#if __cplusplus >= 202002L
#include <kj/string.h>

namespace kj {

inline bool operator==(const char* text, const StringPtr& other) {
    return other == StringPtr(text);
}
inline bool operator!=(const char* text, const StringPtr& other) {
    return !(other == StringPtr(text));
}

}  // namespace kj
#endif
