// A program that does not link Quorate. It loads and runs the plugin that its argument names.
#include <dlfcn.h>

#include <iostream>

int main(int, char** arguments) {
    void* plugin = dlopen(arguments[1], RTLD_NOW | RTLD_LOCAL);
    void* run = plugin != nullptr ? dlsym(plugin, "run_plugin") : nullptr;
    if (run == nullptr) {
        std::cerr << dlerror() << '\n';
        return 1;
    }
    return reinterpret_cast<int (*)()>(run)();
}
