# Tests of the C interface. tests/python/test_c.py runs its examples, and tests/install links it as a user does.
if(NOT TARGET quorate::c)
  return()
endif()

set(environment QUORATE=$<TARGET_FILE:quorate_cli> "RTSAN_OPTIONS=suppressions='${PROJECT_SOURCE_DIR}/tests/examples/rtsan.supp'")
function(c_program name source)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE quorate::c Threads::Threads test_flags)
  set_target_properties(${name} PROPERTIES C_STANDARD 99 CXX_STANDARD 11)
endfunction()
function(c_test name)
  add_test(NAME C.${name} COMMAND ${ARGN})
  set_tests_properties(C.${name} PROPERTIES LABELS c TIMEOUT 120 SKIP_RETURN_CODE 77
                       ENVIRONMENT "${environment}")
endfunction()

c_test(keeps_its_abi ${CMAKE_CURRENT_SOURCE_DIR}/check_abi.py ${PROJECT_SOURCE_DIR}/include/quorate/c.h $<TARGET_FILE:quorate::c>)

# Each program lists its tests as RUN(name).
foreach(source IN ITEMS arguments_test.c budget_test.c group_test.c state_test.c exceptions_test.cpp)
  cmake_path(GET source STEM program)
  c_program(c_${program} ${source})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  file(READ ${source} text)
  string(REGEX MATCHALL "RUN\\([a-z_0-9]+" names "${text}")
  list(TRANSFORM names REPLACE "RUN." "")
  foreach(name IN LISTS names)
    c_test(${name} c_${program} ${name})
  endforeach()
endforeach()

add_library(c_plugin MODULE plugin.c)
target_link_libraries(c_plugin PRIVATE quorate::c test_flags)
add_executable(c_plugin_host plugin_host.c)
target_link_libraries(c_plugin_host PRIVATE ${CMAKE_DL_LIBS} test_flags)
c_test(a_plugin_joins_and_leaves_while_it_is_loaded_and_unloaded c_plugin_host $<TARGET_FILE:c_plugin>)

# The same with the C++ libraries inside the plugin, whose template instances libstdc++ may then bind to.
add_library(c_static_plugin MODULE plugin.c)
target_link_libraries(c_static_plugin PRIVATE quorate_c test_flags)
target_compile_definitions(c_static_plugin PRIVATE STAYS_LOADED)
c_test(a_static_plugin_joins_and_leaves_while_it_is_loaded c_plugin_host $<TARGET_FILE:c_static_plugin>)

quorate_test(c_events_test SOURCES events_test.cpp LINK quorate::quorate LABELS c)
quorate_test(c_options_test SOURCES options_test.cpp LINK quorate::c LABELS c)

if(no_rtsan)
  c_test(is_clean_under_rtsan sh -c "echo 'skipped: ${no_rtsan}' && exit 77")
else()
  quorate_rtsan_program(c_real_time ${CMAKE_CURRENT_SOURCE_DIR}/real_time.c quorate_c -x c)
  c_test(is_clean_under_rtsan c_real_time)
  c_test(fails_under_rtsan_if_a_call_allocates env QUORATE_CYCLE_FAULT=malloc $<TARGET_FILE:c_real_time>)
  set_tests_properties(C.fails_under_rtsan_if_a_call_allocates PROPERTIES PASS_REGULAR_EXPRESSION "unsafe function `malloc`")
endif()
