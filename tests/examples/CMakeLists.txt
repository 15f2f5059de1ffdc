# The examples as their users run them: as processes.
if(NOT QUORATE_BUILD_EXAMPLES)
  return()
endif()
file(GLOB example_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
if(example_tests)
  quorate_test(examples_test SOURCES ${example_tests} LINK test_process own_network LABELS blackbox)
  target_compile_definitions(examples_test PRIVATE QUORATE_EXAMPLES="$<TARGET_FILE_DIR:quorate_cli>/examples")
  add_dependencies(examples_test quorate_examples)
endif()

# Members that only the tests run. They are placed beside the examples, where members.h starts programs.
foreach(program ledger_member mirror_member)
  add_executable(${program} ${program}.cpp)
  target_link_libraries(${program} PRIVATE quorate::quorate test_flags)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/examples)
  add_dependencies(examples_test ${program})
endforeach()

# control_loop under RealtimeSanitizer. The sanitizer intercepts calls into the C library, so only the example needs
# clang. The usual compiler links it with clang's runtime and with the library as it was built.
target_compile_definitions(examples_test PRIVATE QUORATE_RTSAN_SUPPRESSIONS="${CMAKE_CURRENT_SOURCE_DIR}/rtsan.supp")
find_program(RTSAN_CLANG clang++-22)
if(RTSAN_CLANG)
  execute_process(COMMAND ${RTSAN_CLANG} -print-file-name=libclang_rt.rtsan-${CMAKE_SYSTEM_PROCESSOR}.a
                  OUTPUT_VARIABLE rtsan_runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
endif()
if(QUORATE_SANITIZE OR BUILD_SHARED_LIBS)
  target_compile_definitions(examples_test PRIVATE QUORATE_NO_RTSAN="needs a static library without another sanitizer")
elseif(NOT IS_ABSOLUTE "${rtsan_runtime}")
  target_compile_definitions(examples_test PRIVATE QUORATE_NO_RTSAN="needs clang-22 and libclang-rt-22-dev: run script/bootstrap --rtsan")
else()
  set(source ${PROJECT_SOURCE_DIR}/examples/control_loop.cpp)
  set(object ${CMAKE_CURRENT_BINARY_DIR}/control_loop_rtsan.o)
  add_custom_command(OUTPUT ${object} DEPENDS ${source} DEPFILE ${object}.d VERBATIM
                     COMMAND ${RTSAN_CLANG} -std=c++20 -O1 -g -fPIE -fsanitize=realtime -MD -MF ${object}.d
                             -I${PROJECT_SOURCE_DIR}/include -I${PROJECT_BINARY_DIR}/include -c ${source} -o ${object})
  add_executable(control_loop_rtsan ${object} rtsan_hooks.cpp)
  target_link_libraries(control_loop_rtsan PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,${rtsan_runtime}> quorate::quorate
                                                   ${CMAKE_DL_LIBS} test_flags)
  target_link_options(control_loop_rtsan PRIVATE
                      LINKER:--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock,--wrap=_ZNK7quorate5Group10has_quorumEv)
  # ENABLE_EXPORTS: the calls of libzmq and libstdc++ must reach the interceptors, too.
  set_target_properties(control_loop_rtsan PROPERTIES ENABLE_EXPORTS ON
                        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/examples)
  add_dependencies(examples_test control_loop_rtsan)
endif()
