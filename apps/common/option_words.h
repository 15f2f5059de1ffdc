// The library names its options as programs in C++ know them, `MemberOptions::listen`; people at
// the command line know them as `--listen`. Pure.
#pragma once

#include <string>

namespace quorate::apps {

/// A sentence of the library's, in the words of the command line.
std::string in_options(std::string sentence);

}  // namespace quorate::apps
