# Scenario transcripts: one program, and one ctest test for each file, so that a failure names it.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_executable(scenarios ${sources})
target_link_libraries(scenarios PRIVATE quorate_raft quorate_flags)
target_include_directories(scenarios PRIVATE ${PROJECT_SOURCE_DIR})

file(GLOB stories CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.txt)
list(FILTER stories EXCLUDE REGEX "CMakeLists.txt$")
foreach(story ${stories})
  get_filename_component(name ${story} NAME_WE)
  add_test(NAME scenario.${name} COMMAND scenarios ${story})
  set_tests_properties(scenario.${name} PROPERTIES LABELS scenarios TIMEOUT 30)
endforeach()

# The runner must detect a transcript whose expected output is wrong.
add_test(NAME scenario.is_compared COMMAND scenarios ${CMAKE_CURRENT_SOURCE_DIR}/self/told_wrongly.txt)
set_tests_properties(scenario.is_compared PROPERTIES LABELS scenarios PASS_REGULAR_EXPRESSION "told      A  leads")
