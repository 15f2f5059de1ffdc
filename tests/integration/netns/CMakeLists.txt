# Tests with a network namespace per host. They are skipped without root and iproute2.
add_library(test_network INTERFACE)
target_link_libraries(test_network INTERFACE quorate_hosts test_process)
# These tests cut and restore links, and check how long the members take to react.
quorate_test(integration_netns SOURCES netns_test.cpp LINK test_network LABELS netns.slow SERIAL)
add_dependencies(integration_netns quorate_cli)
quorate_test(integration_netns_refused SOURCES refused_leader_test.cpp LINK test_network LABELS netns.slow SERIAL)
add_dependencies(integration_netns_refused quorate_cli)
# Tests of the beacon between hosts. They mostly wait while `quorate doctor` listens.
quorate_test(integration_netns_beacon SOURCES beacon_netns_test.cpp LINK test_network LABELS netns.slow)
add_dependencies(integration_netns_beacon quorate_cli)
quorate_test(integration_netns_doctor SOURCES doctor_netns_test.cpp LINK test_network LABELS netns.slow)
add_dependencies(integration_netns_doctor quorate_cli)
quorate_test(integration_netns_path_status SOURCES path_status_netns_test.cpp LINK test_network LABELS netns.slow)
add_dependencies(integration_netns_path_status quorate_cli)
quorate_test(integration_netns_names SOURCES names_netns_test.cpp LINK test_network LABELS netns.slow)
add_dependencies(integration_netns_names quorate_cli)
quorate_test(integration_netns_moving SOURCES moving_netns_test.cpp LINK test_network LABELS netns.slow)
add_dependencies(integration_netns_moving quorate_cli)
# quorate run under random faults.
quorate_test(integration_netns_standby SOURCES standby_faults_test.cpp LINK test_network quorate_bench LABELS netns.slow
             TIMEOUT 300)
add_library(slewed_clock MODULE slewed_clock.cpp)
set_target_properties(slewed_clock PROPERTIES CXX_VISIBILITY_PRESET default)
target_link_libraries(slewed_clock PRIVATE ${CMAKE_DL_LIBS})
target_compile_definitions(integration_netns_standby PRIVATE SLEWED_CLOCK="$<TARGET_FILE:slewed_clock>")
add_dependencies(integration_netns_standby quorate_bench_cli slewed_clock)
# A pair with a fence under random faults. The timeout is for the soak tests.
quorate_test(integration_netns_pair SOURCES pair_faults_test.cpp LINK test_network quorate_bench LABELS netns.slow TIMEOUT 1800)
add_dependencies(integration_netns_pair quorate_cli quorate_bench_cli)
# Lossy and redundant LANs.
quorate_test(integration_netns_plant SOURCES plant_networks_test.cpp LINK test_network quorate_bench LABELS netns.slow)
add_dependencies(integration_netns_plant quorate_bench_cli)
