// QUORATE_HIDDEN keeps an internal member of a public class out of the shared library's exported
// symbols.
#pragma once

#define QUORATE_HIDDEN [[gnu::visibility("hidden")]]
