# The public API on real threads and sockets, all members in one process.
file(GLOB group_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
quorate_test(integration_group SOURCES ${group_tests} LINK quorate::observe own_network LABELS integration)

# These tests fork, and need a process in which no earlier test has left a thread.
quorate_test(integration_host SOURCES host/forked_child_test.cpp host/sandbox_test.cpp
             LINK quorate::observe test_process own_network LABELS integration)
add_dependencies(integration_host quorate_cli)

# One test covers how `quorate watch` tracks a registry. Linking quorate_apps would make tsan build the whole executable.
target_sources(integration_group PRIVATE ${PROJECT_SOURCE_DIR}/apps/query/known_nodes.cpp)
target_link_libraries(integration_group PRIVATE quorate_reading)

# Builds the first C++ program on a page as `target`, so that the page and its test cannot drift apart.
function(program_from_page target path)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${path})
  file(READ ${PROJECT_SOURCE_DIR}/${path} page)
  string(FIND "${page}" "```cpp" begin)
  string(SUBSTRING "${page}" ${begin} -1 program)
  string(SUBSTRING "${program}" 7 -1 program)
  string(FIND "${program}" "```" end)
  string(SUBSTRING "${program}" 0 ${end} program)
  file(CONFIGURE OUTPUT ${target}.cpp CONTENT "${program}" @ONLY)
  add_executable(${target} ${CMAKE_CURRENT_BINARY_DIR}/${target}.cpp)
  target_link_libraries(${target} PRIVATE quorate::quorate quorate_flags)
  string(TOUPPER ${target} macro)
  target_compile_definitions(integration_group PRIVATE ${macro}="$<TARGET_FILE:${target}>")
  add_dependencies(integration_group ${target})
endfunction()
program_from_page(readme_program README.md)
program_from_page(table_program docs/how-to/replicated_state.md)

# One test counts allocations. If g++ sees the replacement operator new in the same unit, it wrongly warns about the
# matching deallocation.
set(allocations ${PROJECT_SOURCE_DIR}/tests/integration/steady/allocations.cpp)
target_sources(integration_group PRIVATE ${allocations})
set_source_files_properties(${allocations} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Compiles and runs each C++ block of docs/how-to/registry.md as a separate function.
set(manual ${PROJECT_SOURCE_DIR}/docs/how-to/registry.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${manual})
file(READ ${manual} page)
set(functions "")
set(table "")
set(count 0)
string(FIND "${page}" "```cpp" begin)
while(NOT begin EQUAL -1)
  string(SUBSTRING "${page}" ${begin} -1 page)
  string(SUBSTRING "${page}" 7 -1 page)
  string(FIND "${page}" "```" end)
  string(SUBSTRING "${page}" 0 ${end} piece)
  string(SUBSTRING "${page}" ${end} -1 page)
  string(SUBSTRING "${page}" 3 -1 page)
  string(APPEND functions "void piece_${count}() {\n${piece}go_on();\n}\n")
  string(APPEND table "{R\"piece(${piece})piece\", piece_${count}},\n")
  math(EXPR count "${count} + 1")
  string(FIND "${page}" "```cpp" begin)
endwhile()
set(table "const std::vector<Piece>& pieces() {\nstatic const std::vector<Piece> all{\n${table}};\nreturn all;\n}\n")
file(CONFIGURE OUTPUT registry_manual.cpp CONTENT "#include \"registry_manual.h\"\n${functions}${table}" @ONLY)
# This is a separate program, because its group lives as long as the process.
quorate_test(registry_manual SOURCES manual/registry_manual_test.cpp ${CMAKE_CURRENT_BINARY_DIR}/registry_manual.cpp
             LINK quorate::quorate own_network LABELS integration)
target_include_directories(registry_manual PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/manual)
