# Runs docs/tutorials/tutorial.md against an installation, on two simulated hosts. From step 2 on, it is skipped without
# root and iproute2. Sanitizer builds skip it, because the tutorial's commands lack their flags.
if(QUORATE_SANITIZE OR NOT QUORATE_BUILD_EXECUTABLE)
  return()
endif()
quorate_test(tutorial SOURCES tutorial_test.cpp readme_standby_test.cpp controller_guide_test.cpp page.cpp
             LINK test_network LABELS netns TIMEOUT 900)
target_compile_definitions(tutorial PRIVATE TUTORIAL_PAGE="${PROJECT_SOURCE_DIR}/docs/tutorials/tutorial.md"
                                            README_PAGE="${PROJECT_SOURCE_DIR}/README.md"
                                            STAND_INS="${CMAKE_CURRENT_SOURCE_DIR}/stand_ins"
                                            BUILD_FOLDER="${PROJECT_BINARY_DIR}")
add_dependencies(tutorial quorate_cli)
set(python "")
if(TARGET quorate_python)
  set(python ${Python3_EXECUTABLE})
  add_dependencies(tutorial quorate_python)
endif()
target_compile_definitions(tutorial PRIVATE PYTHON="${python}")

# The program and the kit test of the controller guide are compiled from its code blocks, which name their files.
set(page ${PROJECT_SOURCE_DIR}/docs/tutorials/controller.md)
set(files controller.h controller_test.cpp main.cpp)
foreach(file IN LISTS files)
  add_custom_command(OUTPUT ${file} DEPENDS ${page} VERBATIM
                     COMMAND sed -n -e "/^```cpp ${file}/,/^```/!d" -e "/^```/!w ${file}" ${page})
endforeach()
add_custom_target(controller_guide_files DEPENDS ${files})
quorate_test(controller_guide_test SOURCES controller_test.cpp LINK quorate::testing LABELS kit)
add_executable(controller_guide main.cpp)
target_link_libraries(controller_guide PRIVATE quorate::quorate test_flags)
add_dependencies(controller_guide controller_guide_files)
add_dependencies(controller_guide_test controller_guide_files)
add_dependencies(tutorial controller_guide)
target_compile_definitions(tutorial PRIVATE CONTROLLER_PAGE="${page}" CONTROLLER_PROGRAM="$<TARGET_FILE:controller_guide>")
