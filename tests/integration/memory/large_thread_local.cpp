// Preloading this library makes glibc take 1 MiB from the stack of every thread.
[[gnu::visibility("default")]] thread_local char large_thread_local[1 << 20];
