# Compares the public interfaces with the lists recorded for each release (docs/reference/compatibility.md).
function(compatibility_test kind path)
  add_test(NAME compatibility.${kind} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check.py ${kind} ${path})
  set_tests_properties(compatibility.${kind} PROPERTIES LABELS house)
endfunction()

compatibility_test(cpp ${PROJECT_SOURCE_DIR}/include)
if(TARGET quorate_python)
  compatibility_test(python ${PROJECT_BINARY_DIR}/python)
endif()
if(TARGET quorate_cli)
  compatibility_test(command_line $<TARGET_FILE:quorate_cli>)
endif()
