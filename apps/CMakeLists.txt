# Builds the quorate executable, which uses the library through include/quorate, like any user's program. Everything
# except main() is in a static library, so that tests can call it directly.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/main\\.cpp$|/apps/page/[^/]*$")
list(APPEND sources page/page_command.cpp)

include(reading.cmake)
list(REMOVE_ITEM sources ${reading})

add_subdirectory(page)

add_library(quorate_apps STATIC ${sources})
target_link_libraries(quorate_apps PUBLIC quorate_reading quorate_live_page quorate::observe PRIVATE quorate_flags)

add_executable(quorate_cli main.cpp)
set_target_properties(quorate_cli PROPERTIES OUTPUT_NAME quorate)
target_link_libraries(quorate_cli PRIVATE quorate_apps quorate_flags)

# The program that `quorate bench` executes. Some benchmarks start quorate.
add_executable(quorate_bench_cli bench/main.cpp)
set_target_properties(quorate_bench_cli PROPERTIES OUTPUT_NAME quorate-bench)
target_link_libraries(quorate_bench_cli PRIVATE quorate_bench quorate_apps quorate_flags)
add_dependencies(quorate_bench_cli quorate_cli)

# This code parses options and formats output; the hot paths are in the library. A lower level would slow the library too,
# because the linker keeps the first copy of each template instance, which is this code's.
quorate_optimize(-O1 quorate_reading quorate_live_page quorate_apps quorate_cli quorate_bench_cli)

# The manual pages and the bash completion script are generated from the subcommand tables by a program that runs during
# the build. They are skipped in a cross build that has no emulator to run that program.
if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
  return()
endif()
add_executable(quorate_pages manual_pages/main.cpp)
target_link_libraries(quorate_pages PRIVATE quorate_apps quorate_flags)
quorate_optimize(-O1 quorate_pages)
set(pages ${PROJECT_BINARY_DIR}/pages)
set(quorate_pages ${pages} PARENT_SCOPE)
add_custom_command(OUTPUT ${pages}/quorate
                   COMMAND ${CMAKE_COMMAND} -E rm -rf ${pages}
                   COMMAND quorate_pages ${pages}
                   COMMAND gzip -9nr ${pages}/man1
                   DEPENDS quorate_pages VERBATIM)
add_custom_target(quorate_manual ALL DEPENDS ${pages}/quorate)
