# Runs a child process, and exchanges lines with it. The examples' tests use this library too.
add_library(test_process STATIC process.cpp)
target_include_directories(test_process PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(test_process PUBLIC QUORATE_EXECUTABLE="$<TARGET_FILE:quorate_cli>")
target_link_libraries(test_process PUBLIC nlohmann_json::nlohmann_json GTest::gtest PRIVATE test_flags)

# The executable from outside: processes, signals, standard input and output.
file(GLOB blackbox_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
quorate_test(blackbox SOURCES ${blackbox_tests} LINK test_process own_network LABELS blackbox
             BUSY Load.* Paused.* Input.of_more_commands* Member.*nobody_reads* Member.answers_what_is_still_unread*
                  DataDirectory.that_is_full* DataDirectory.*with_a_full_disk*)
target_compile_definitions(blackbox PRIVATE QUORATE_ROLLING_RESTART="${PROJECT_SOURCE_DIR}/examples/rolling_restart.sh"
                                            QUORATE_UNIT="${PROJECT_SOURCE_DIR}/packaging/quorate@.service")
add_dependencies(blackbox quorate_cli quorate_bench_cli)

# Compares docs/reference/command_line.md, the manual pages and tab completion with the executable.
quorate_test(reference SOURCES reference.cpp option_table.cpp pages.cpp LINK test_process quorate_apps own_network LABELS blackbox)
target_compile_definitions(reference PRIVATE COMMAND_LINE_PAGE="${PROJECT_SOURCE_DIR}/docs/reference/command_line.md"
                                             LIMITS_PAGE="${PROJECT_SOURCE_DIR}/docs/reference/limits.md"
                                             SAMPLE_BACKUP="${PROJECT_SOURCE_DIR}/tests/formats/backup-1"
                                             CHANGELOG="${PROJECT_SOURCE_DIR}/CHANGELOG.md"
                                             PROJECT_VERSION="${PROJECT_VERSION}")
add_dependencies(reference quorate_cli)

quorate_test(every_kill SOURCES every_kill.cpp LINK test_process own_network LABELS kills.slow)
add_dependencies(every_kill quorate_cli)

quorate_test(bench_control_loop SOURCES bench_control_loop.cpp LINK test_process own_network LABELS blackbox.slow)
add_dependencies(bench_control_loop quorate_bench_cli)
