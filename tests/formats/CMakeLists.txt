# Starts groups from the samples that the releases wrote, with one test for each release.
add_executable(sample_member releases/sample_member.cpp releases/wall_clock.cpp)
target_link_libraries(sample_member PRIVATE quorate::quorate nlohmann_json::nlohmann_json test_flags ${CMAKE_DL_LIBS})

file(GLOB archives CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/releases/*.tar.xz)
foreach(archive IN LISTS archives)
  string(REGEX REPLACE ".*/(.*)\\.tar\\.xz" "formats.\\1" test ${archive})
  add_test(NAME ${test} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/releases/check.py $<TARGET_FILE_DIR:sample_member> ${archive})
  set_tests_properties(${test} PROPERTIES LABELS blackbox TIMEOUT 300 PROCESSORS 3)
endforeach()
