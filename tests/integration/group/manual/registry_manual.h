// Declares the names that the C++ snippets in docs/how-to/registry.md assume: a group and the
// component's own functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "quorate/quorate.h"
#include "quorate/recipes/barrier.h"
#include "quorate/recipes/contenders.h"
#include "quorate/recipes/servers.h"
#include "quorate/recipes/update.h"

using namespace std::chrono_literals;

extern quorate::Coordinator& coordinator;
extern quorate::Group& plant;
extern quorate::Registry& registry;

void use(std::string_view name, std::string_view data);
void apply(std::string_view data);
void report(const quorate::Error& why);
void write(std::uint64_t token);
void greet(std::string_view name);
void start();
void lead();
void follow();
void careful(bool yes);
bool running();
/// Dispatches until the test's condition holds. Called at the end of each snippet.
void go_on();

struct Piece {
    std::string text;
    void (*run)();
};
/// Returns the snippets in the order in which they appear in docs/how-to/registry.md.
const std::vector<Piece>& pieces();

// The first snippet redeclares the group.
#pragma GCC diagnostic ignored "-Wshadow"
// Some snippets only construct an object.
#pragma GCC diagnostic ignored "-Wunused-variable"
// The snippets' functions have no prior declaration.
#pragma GCC diagnostic ignored "-Wmissing-declarations"
