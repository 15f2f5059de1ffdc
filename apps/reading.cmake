# The parsers for options, configuration files and member commands. They form a separate library because the fuzzers
# link them too.
set(reading common/command_line common/config_file common/encoding common/event_output common/json_input
            common/line_io common/manual common/nearest common/option_values common/option_words common/table_options
            common/screen common/shell_syntax common/terminal common/words member/member_commands
            member/member_options member/registry_commands run/run_option_list common/machine_output common/budget_output
            common/path_output common/transfer_output common/verdict)
list(TRANSFORM reading PREPEND ${CMAKE_CURRENT_LIST_DIR}/)
list(TRANSFORM reading APPEND .cpp)
add_library(quorate_reading STATIC ${reading})
target_include_directories(quorate_reading PUBLIC ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(quorate_reading PUBLIC quorate::quorate quorate_health Boost::program_options
                                             nlohmann_json::nlohmann_json PkgConfig::QUORATE_SODIUM PRIVATE quorate_flags)
