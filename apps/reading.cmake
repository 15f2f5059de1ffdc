# What reads text that people and programs write. The fuzzers link it too.
set(reading command_line config_file cpu_list encoding event_output json_input line_io manual member_commands member_options
            nearest option_values option_words registry_commands security_options words)
list(TRANSFORM reading PREPEND ${CMAKE_CURRENT_LIST_DIR}/)
list(TRANSFORM reading APPEND .cpp)
add_library(quorate_reading STATIC ${reading})
target_include_directories(quorate_reading INTERFACE ${CMAKE_CURRENT_LIST_DIR})
target_link_libraries(quorate_reading PUBLIC quorate::quorate Boost::program_options
                                             nlohmann_json::nlohmann_json PRIVATE quorate_flags)
