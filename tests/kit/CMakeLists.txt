# The test kit (quorate/testing.h), through its public API.
file(GLOB kit_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
quorate_test(kit_test SOURCES ${kit_tests} LINK quorate::testing LABELS kit)

file(GLOB example_tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/examples/tests/*_test.cpp)
quorate_test(example_components_test SOURCES ${example_tests} LINK quorate::testing LABELS kit)

# The C++ code of the page on messages.
set(page ${PROJECT_SOURCE_DIR}/docs/how-to/messages.md)
add_custom_command(OUTPUT messages_guide.cpp DEPENDS ${page} VERBATIM
                   COMMAND sed -n -e "/^```cpp/,/^```/!d" -e "/^```/!w messages_guide.cpp" ${page})
quorate_test(messages_guide SOURCES messages_guide.cpp LINK quorate::testing own_network LABELS kit)

# The C++ code of the guide, once as printed and once with the guide's fix.
set(guide ${PROJECT_SOURCE_DIR}/docs/how-to/testing.md)
add_custom_command(OUTPUT guide_bug.cpp guide_fixed.cpp DEPENDS ${guide} guide.py VERBATIM
                   COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide.py extract ${guide} guide_bug.cpp guide_fixed.cpp)
quorate_test(guide_fixed SOURCES guide_fixed.cpp LINK quorate::testing LABELS kit)
add_executable(guide_bug guide_bug.cpp)
target_link_libraries(guide_bug PRIVATE quorate::testing GTest::gtest_main test_flags)
add_dependencies(guide_bug guide_fixed)  # so that only one target runs the command above
add_test(NAME KitGuide.ShowsTheFailureThatItsTestPrints
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide.py check ${guide} $<TARGET_FILE:guide_bug>)
set_tests_properties(KitGuide.ShowsTheFailureThatItsTestPrints PROPERTIES LABELS kit)

# The C++ code of the page on votes and timed actions.
set(page ${PROJECT_SOURCE_DIR}/docs/how-to/votes_and_actions.md)
add_custom_command(OUTPUT votes_guide.cpp DEPENDS ${page} VERBATIM
                   COMMAND sed -n -e "/^```cpp/,/^```/!d" -e "/^```/!w votes_guide.cpp" ${page})
quorate_test(votes_guide SOURCES votes_guide.cpp LINK quorate::testing LABELS kit)

# The kit's benchmark is a separate program, because the executable must not link the kit.
add_executable(kit_bench bench.cpp)
target_link_libraries(kit_bench PRIVATE quorate::testing quorate_flags)
