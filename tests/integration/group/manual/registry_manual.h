// What the pieces of C++ in docs/how-to/registry.md take for granted: a group, and a component that
// does something with what it is told.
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
/// Behind each piece: as long as the test wants it.
void go_on();

struct Piece {
    std::string text;
    void (*run)();
};
/// As they stand on the page.
const std::vector<Piece>& pieces();

// The first piece names the group anew.
#pragma GCC diagnostic ignored "-Wshadow"
// Some pieces only show how a thing is made.
#pragma GCC diagnostic ignored "-Wunused-variable"
// Each function is the manual's, not declared anywhere.
#pragma GCC diagnostic ignored "-Wmissing-declarations"
