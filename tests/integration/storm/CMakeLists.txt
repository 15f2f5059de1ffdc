# A stress test in which members join and leave continuously for a minute.
add_executable(wanderers wanderers.cpp)
target_link_libraries(wanderers PRIVATE quorate::quorate nlohmann_json::nlohmann_json quorate_flags)
quorate_test(integration_storm SOURCES storm_test.cpp LINK test_process LABELS storm.slow TIMEOUT 400 SERIAL)
target_compile_definitions(integration_storm PRIVATE WANDERERS="$<TARGET_FILE:wanderers>")
add_dependencies(integration_storm wanderers)
