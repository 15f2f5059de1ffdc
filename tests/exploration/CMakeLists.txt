# Explores every interleaving of three Raft cores within small bounds. This builds the library, the program behind
# script/explore, and short tests, which also check that the search detects violations.
add_library(exploration STATIC explorer.cpp fingerprint.cpp flights.cpp group.cpp history.cpp opening.cpp
                               replica_rules.cpp replicas.cpp settings.cpp story.cpp)
target_include_directories(exploration PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(exploration PUBLIC quorate_raft PRIVATE quorate_flags)

add_executable(quorate_explore explore_main.cpp)
target_link_libraries(quorate_explore PRIVATE exploration quorate_flags)

quorate_test(exploration_test SOURCES exploration_test.cpp LINK exploration LABELS exploration
             TIMEOUT 300 SLOTS 3)
