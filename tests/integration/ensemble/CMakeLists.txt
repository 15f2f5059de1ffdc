# Runs the registry's tests against a ZooKeeper ensemble, which tests/zookeeper starts.
if(NOT TARGET quorate_ensemble)
  return()
endif()
set(group ${PROJECT_SOURCE_DIR}/tests/integration/group)
set(allocations ${PROJECT_SOURCE_DIR}/tests/integration/steady/allocations.cpp)
file(GLOB ensemble_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_executable(integration_ensemble ${ensemble_tests} ${group}/registry_test.cpp ${group}/lock_test.cpp
                                    ${group}/recipes_test.cpp ${group}/contenders_test.cpp
                                    ${PROJECT_SOURCE_DIR}/tests/api/recipes_test.cpp ${allocations})
set_source_files_properties(${allocations} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_compile_definitions(integration_ensemble PRIVATE QUORATE_TESTS_ON_AN_ENSEMBLE)
target_include_directories(integration_ensemble PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(integration_ensemble PRIVATE quorate::ensemble GTest::gtest GTest::gtest_main test_flags)
