// Stops the compilation with one error if the language standard is older than C++20.
#pragma once

#if __cplusplus <= 201703L
// A missing header is a fatal error. After #error, the compiler would report dozens of others.
#include <Quorate needs C++20: compile with -std=c++20 or later>
#endif
