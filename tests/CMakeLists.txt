include(GoogleTest)
# Tests change often and reuse file-local names, so their units are smaller than the product's.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 24)
# Test code only compares and waits, so its compile time matters more than its speed. The code under test is built as
# the preset specifies.
add_library(test_flags INTERFACE)
target_compile_options(test_flags INTERFACE -O0)
target_link_libraries(test_flags INTERFACE quorate_flags)
find_program(MOLD mold)
if(MOLD AND NOT CMAKE_CROSSCOMPILING AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 12.1)
  target_link_options(test_flags INTERFACE -fuse-ld=mold)
endif()

# Gives a test program its own network namespace. CONTRIBUTING.md explains which programs link it.
add_library(own_network OBJECT EXCLUDE_FROM_ALL own_network.cpp)
target_link_libraries(own_network PRIVATE GTest::gtest test_flags)

add_library(own_state_home OBJECT EXCLUDE_FROM_ALL own_state_home.cpp)
target_link_libraries(own_state_home PRIVATE GTest::gtest test_flags)

# Precompiles the headers that most tests include. It is a program, so that its flags match those of the tests. The project's
# own headers stay out, because a change to one would recompile every test.
file(CONFIGURE OUTPUT test_headers.cpp CONTENT "")
add_executable(test_headers EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/test_headers.cpp)
target_link_libraries(test_headers PRIVATE GTest::gtest_main test_flags)
target_precompile_headers(test_headers PRIVATE <gtest/gtest.h> <algorithm> <chrono> <deque> <filesystem> <fstream> <functional>
                          <future> <map> <optional> <random> <ranges> <set> <span> <thread> <unordered_map> <variant>)

# quorate_test(NAME SOURCES… LINK LIBRARIES… [SERIAL] [SLOTS N] [BUSY PATTERNS…]): a GoogleTest program whose tests ctest
# runs one by one.
# SERIAL: no other test runs at the same time. SLOTS: each test's share of the six slots of script/test: 1 (the default)
# for a test that mostly waits, 3 for one that occupies a core. QUORATE_SLOW_TESTS=OFF omits labels that end in .slow.
# BUSY: GoogleTest filter patterns for the tests that occupy a core, in a program whose other tests mostly wait.
function(quorate_test name)
  cmake_parse_arguments(arg "SERIAL" "TIMEOUT;SLOTS" "SOURCES;LINK;LABELS;BUSY" ${ARGN})
  if(NOT arg_SLOTS)
    set(arg_SLOTS 1)
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)  # tests take four times as long under a sanitizer
  endif()
  if(QUORATE_SANITIZE MATCHES "thread")
    # Debian's libzmq is not instrumented. Suppressions would not work: matching one stalls the thread for over half a
    # second, so its member would appear to have failed.
    set(environment ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_LINK} own_state_home GTest::gtest GTest::gtest_main test_flags)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_precompile_headers(${name} REUSE_FROM test_headers)
  if(arg_LABELS MATCHES "slow$" AND NOT QUORATE_SLOW_TESTS)
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()
  if(CMAKE_CROSSCOMPILING)
    # Run the whole program as one test, because starting it under the emulator takes longer than most tests.
    add_test(NAME ${name} COMMAND ${name} --gtest_brief=1)
    set_tests_properties(${name} PROPERTIES TIMEOUT 1800 LABELS "${arg_LABELS}")
    return()
  endif()
  # Listing the tests can be slow on a busy machine.
  set(discovery DISCOVERY_TIMEOUT 300 PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS "${arg_LABELS}" RUN_SERIAL ${arg_SERIAL}
                ${environment})
  if(arg_BUSY)
    list(JOIN arg_BUSY ":" busy)
    gtest_discover_tests(${name} TEST_FILTER "${busy}" ${discovery} PROCESSORS 3)
    list(PREPEND discovery TEST_FILTER "-${busy}")
  endif()
  gtest_discover_tests(${name} ${discovery} PROCESSORS ${arg_SLOTS})
endfunction()

include(rtsan.cmake)

set(QUORATE_TESTS_LEFT_OUT "" CACHE STRING "Folders of tests that aren't built")

add_subdirectory(invariants)
add_subdirectory(unit)
set(rooms house scenarios sim model kit api exploration integration blackbox formats run page examples c tutorial fuzz install zookeeper python)
if(QUORATE_ARCHITECTURE)
  set(rooms sim arm)  # the other tests would start programs without the emulator
endif()
list(REMOVE_ITEM rooms ${QUORATE_TESTS_LEFT_OUT})
foreach(room IN LISTS rooms)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${room}/CMakeLists.txt)
    add_subdirectory(${room})
  endif()
endforeach()
