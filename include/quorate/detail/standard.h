// Stops the compilation with one error if the language standard is older than C++20.
#pragma once

#if __cplusplus <= 201703L
// The header below deliberately does not exist. A missing header stops the compiler at once, whereas #error
// would be followed by dozens of other errors.
#include <Quorate needs C++20: compile with -std=c++20 or later>
#endif
