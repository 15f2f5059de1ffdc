# Tests `quorate page` on real members, over HTTP and in Chromium, and the commands' terminal output. A test is skipped
# if it lacks pytest, nginx, Selenium, Chromium or root.
find_program(QUORATE_SYSTEM_PYTHON python3 HINTS /usr/bin)
if(NOT QUORATE_SYSTEM_PYTHON OR NOT QUORATE_BUILD_EXECUTABLE)
  return()
endif()
set(kinds data metrics server standby terminal)
if(NOT QUORATE_SANITIZE)
  list(APPEND kinds browser budgets failures network partition)  # under a sanitizer, the other tests cover the same server code
  add_executable(page_holder holder.cpp)
  target_link_libraries(page_holder PRIVATE quorate::quorate test_flags)
endif()
set(environment QUORATE=$<TARGET_FILE:quorate_cli> QUORATE_HAS_ZLIB=$<BOOL:${QUORATE_ZLIB_FOUND}>
                QUORATE_HOLDER=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/page_holder
                PYTHONPATH=${PROJECT_BINARY_DIR}/python)  # some holders of a budget use the Python package
foreach(kind IN LISTS kinds)
  add_test(NAME Page.${kind} COMMAND ${QUORATE_SYSTEM_PYTHON} -B -m pytest -q -s -p no:cacheprovider --tb=short test_${kind}.py
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  # 5 is pytest's status where a whole file is skipped.
  set_tests_properties(Page.${kind} PROPERTIES TIMEOUT 600 LABELS page PROCESSORS 2 SKIP_RETURN_CODE 5
                       SKIP_REGULAR_EXPRESSION "No module named pytest"
                       ENVIRONMENT "${environment}")
endforeach()
