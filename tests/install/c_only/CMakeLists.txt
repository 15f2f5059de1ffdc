# A project that enables only C, and builds the first program of the C guide.
cmake_minimum_required(VERSION 3.22)
project(c_only LANGUAGES C)
if(QUORATE_SOURCES)
  add_subdirectory(${QUORATE_SOURCES} quorate)
else()
  find_package(quorate REQUIRED ${QUORATE_COMPONENTS})
endif()

file(READ ${PROJECT_SOURCE_DIR}/../../../docs/how-to/c.md guide)
string(REGEX MATCH "```c\n([^`]*)```" block "${guide}")
file(WRITE ${PROJECT_BINARY_DIR}/hello.c "${CMAKE_MATCH_1}")
add_executable(hello ${PROJECT_BINARY_DIR}/hello.c)
target_link_libraries(hello PRIVATE quorate::c)
