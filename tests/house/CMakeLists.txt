# Checks of the source tree and the manual.
add_test(NAME house.layers COMMAND ${PROJECT_SOURCE_DIR}/tests/house/check_layers.py ${PROJECT_SOURCE_DIR})
set_tests_properties(house.layers PROPERTIES LABELS house)

add_test(NAME house.links COMMAND ${PROJECT_SOURCE_DIR}/tests/house/check_links.py ${PROJECT_SOURCE_DIR})
set_tests_properties(house.links PROPERTIES LABELS house)

# The library's messages use the C++ names of options, and the executable can translate each name.
add_test(NAME house.words COMMAND ${PROJECT_SOURCE_DIR}/tests/house/check_words.py ${PROJECT_SOURCE_DIR})
set_tests_properties(house.words PROPERTIES LABELS house)

add_test(NAME house.options COMMAND ${PROJECT_SOURCE_DIR}/tests/house/check_options.py ${PROJECT_SOURCE_DIR})
set_tests_properties(house.options PROPERTIES LABELS house)

# The manual's tables of options are current.
add_test(NAME house.option_reference COMMAND ${PROJECT_SOURCE_DIR}/script/option_reference --check)
set_tests_properties(house.option_reference PROPERTIES LABELS house)

add_test(NAME house.real_time_table COMMAND ${PROJECT_SOURCE_DIR}/tests/house/check_real_time_table.py ${PROJECT_SOURCE_DIR})
set_tests_properties(house.real_time_table PROPERTIES LABELS house)

add_test(NAME house.error_codes COMMAND ${PROJECT_SOURCE_DIR}/tests/house/check_error_codes.py ${PROJECT_SOURCE_DIR})
set_tests_properties(house.error_codes PROPERTIES LABELS house)

# The source text that each mutation replaces must still exist.
add_test(NAME house.mutations COMMAND ${PROJECT_SOURCE_DIR}/script/mutate --check)
set_tests_properties(house.mutations PROPERTIES LABELS house)

# The API reference builds, and no comment in a public header refers to a missing name.
add_test(NAME house.reference
         COMMAND sh -c "command -v doxygen >/dev/null || { echo 'skipped: there is no doxygen'; exit 77; }; script/reference"
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(house.reference PROPERTIES LABELS house SKIP_RETURN_CODE 77)

# The manual's site shows the same code as GitHub, and its search works in Chromium.
find_program(QUORATE_SYSTEM_PYTHON python3 HINTS /usr/bin)
if(QUORATE_SYSTEM_PYTHON)
  add_test(NAME house.manual COMMAND ${QUORATE_SYSTEM_PYTHON} -B -m pytest -q -rs -p no:cacheprovider --tb=short test_manual.py
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  # 5 is pytest's status where a whole file is skipped.
  set_tests_properties(house.manual PROPERTIES TIMEOUT 600 PROCESSORS 3 LABELS house SKIP_RETURN_CODE 5
                       SKIP_REGULAR_EXPRESSION "No module named pytest")
endif()
