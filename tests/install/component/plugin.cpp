// Builds component.cpp as a shared object, which host.cpp loads with dlopen().
#define main run_component
#include "component.cpp"  // NOLINT(bugprone-suspicious-include): the same sources, as a plugin
#undef main

extern "C" int run_plugin() {
    return run_component();
}
