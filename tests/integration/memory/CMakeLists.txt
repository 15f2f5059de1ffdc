# The memory that real processes use. A sanitizer or an emulator would add its own.
if(QUORATE_SANITIZE OR CMAKE_CROSSCOMPILING)
  return()
endif()
add_executable(measured_member measured_member.cpp)
target_link_libraries(measured_member PRIVATE quorate::observe test_flags)
# A library whose thread-local data exceeds a small stack.
add_library(large_thread_local MODULE large_thread_local.cpp)
quorate_test(integration_memory SOURCES memory_test.cpp LINK test_process own_network LABELS integration SLOTS 3)
target_compile_definitions(integration_memory PRIVATE MEASURED_MEMBER="$<TARGET_FILE:measured_member>"
                                                      LARGE_THREAD_LOCAL="$<TARGET_FILE:large_thread_local>")
add_dependencies(integration_memory measured_member large_thread_local quorate_cli)
