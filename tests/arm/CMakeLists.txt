# Runs the cross-built programs under qemu, beside native ones. script/test arm builds both first.
set(QUORATE_NATIVE_PROGRAMS ${PROJECT_SOURCE_DIR}/build/release/bin CACHE PATH
    "Where quorate and quorate_sim for this machine are")
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment PYTHONDONTWRITEBYTECODE=1 QUORATE_ARCHITECTURE=${QUORATE_ARCHITECTURE}
                QUORATE_NATIVE_PROGRAMS=${QUORATE_NATIVE_PROGRAMS})

set(names packages simulator groups)
if(QUORATE_ARCHITECTURE STREQUAL "armhf")
  list(APPEND names mixed_group)  # it covers all architectures, so it runs only once
endif()
foreach(name IN LISTS names)
  # Name the interpreter by its path, because CMake would run a target under the emulator.
  add_test(NAME Arm.${name} COMMAND ${Python3_EXECUTABLE} -m pytest -q -p no:cacheprovider --tb=short test_${name}.py
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(Arm.${name} PROPERTIES TIMEOUT 1800 LABELS arm ENVIRONMENT "${environment}")
endforeach()
