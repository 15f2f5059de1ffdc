# Builds programs under RealtimeSanitizer. If that is not possible, no_rtsan holds the reason.
find_program(RTSAN_CLANG clang++-22)
if(RTSAN_CLANG)
  execute_process(COMMAND ${RTSAN_CLANG} -print-file-name=libclang_rt.rtsan-${CMAKE_SYSTEM_PROCESSOR}.a
                  OUTPUT_VARIABLE rtsan_runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
endif()
if(QUORATE_SANITIZE OR BUILD_SHARED_LIBS)
  set(no_rtsan "needs a static library without another sanitizer")
elseif(NOT IS_ABSOLUTE "${rtsan_runtime}")
  set(no_rtsan "needs clang-22 and libclang-rt-22-dev: run script/bootstrap --rtsan")
endif()

# quorate_rtsan_program(NAME SOURCE LIBRARY OPTIONS...) builds bin/examples/NAME. The sanitizer intercepts calls into the
# C library, so only SOURCE needs clang. The usual compiler links it with clang's runtime and with LIBRARY as it was built.
function(quorate_rtsan_program name source library)
  set(object ${CMAKE_CURRENT_BINARY_DIR}/${name}.o)
  add_custom_command(OUTPUT ${object} DEPENDS ${source} DEPFILE ${object}.d VERBATIM
                     COMMAND ${RTSAN_CLANG} ${ARGN} -O1 -g -fPIE -fsanitize=realtime -MD -MF ${object}.d
                             -I${PROJECT_SOURCE_DIR}/include -I${PROJECT_BINARY_DIR}/include -c ${source} -o ${object})
  add_executable(${name} ${object} ${PROJECT_SOURCE_DIR}/tests/examples/rtsan_hooks.cpp)
  target_link_libraries(${name} PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,${rtsan_runtime}> ${library} ${CMAKE_DL_LIBS} test_flags)
  target_link_options(${name} PRIVATE
                      LINKER:--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock,--wrap=_ZNK7quorate5Group10has_quorumEv)
  # ENABLE_EXPORTS: the calls of libzmq and libstdc++ must reach the interceptors, too.
  set_target_properties(${name} PROPERTIES ENABLE_EXPORTS ON RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/examples)
endfunction()
