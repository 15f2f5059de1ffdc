# The logic of the public API, on the test kit's virtual time. Tests that need real threads, sockets, disks or clocks
# are in tests/integration/group.
file(GLOB api_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
quorate_test(api_test SOURCES ${api_tests} LINK quorate::testing nlohmann_json::nlohmann_json LABELS api
             BUSY ReplicatedFaults.ReportsAStateOverTheLimitAndKeepsTheCommands
                  ReplicatedUnverified.AnAlteredStateIsStoredBeforeTheCommandsReachTheirLimit)
target_compile_definitions(api_test PRIVATE QUORATE_TESTS_ON_THE_KIT)
