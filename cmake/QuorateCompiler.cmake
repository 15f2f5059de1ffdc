# A subproject uses unity builds, as the presets do, because most of the compile time goes into shared headers. The
# parent project can override this by setting CMAKE_UNITY_BUILD.
if(NOT PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 24)
endif()

# A subproject inherits its parent's directory settings. The parent's headers must not hide ours, such as base/time.h,
# and its rules for its own code must not break ours.
if(NOT PROJECT_IS_TOP_LEVEL)
  include_directories(BEFORE ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src)
  set(CMAKE_COMPILE_WARNING_AS_ERROR OFF)
  # The options of a linked target come last, after those that the parent passes with link_libraries().
  add_library(quorate_overrides INTERFACE)
  target_compile_options(quorate_overrides INTERFACE "$<$<COMPILE_LANGUAGE:CXX>:-fexceptions;-frtti>"
                                                     $<$<NOT:$<BOOL:${QUORATE_WERROR}>>:-w>)
  set(quorate_overrides $<BUILD_INTERFACE:quorate_overrides>)
else()
  set(quorate_overrides "")
endif()

# The interface target quorate_flags carries the flags for every target of the project.
add_library(quorate_flags INTERFACE)
target_link_libraries(quorate_flags INTERFACE ${quorate_overrides})
target_compile_options(quorate_flags INTERFACE -Wall -Wextra -Wpedantic -Wshadow $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor>)
target_include_directories(quorate_flags INTERFACE ${PROJECT_SOURCE_DIR}/src)
if(QUORATE_WERROR)
  target_compile_options(quorate_flags INTERFACE -Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  # g++ 12 reports false positives when it optimizes: -Wrestrict on string concatenation (GCC bug 105651), and
  # -Wmaybe-uninitialized on moved std::optional and std::variant under the sanitizers (105562).
  target_compile_options(quorate_flags INTERFACE -Wno-restrict -Wno-maybe-uninitialized)
endif()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # In a unity build, g++ treats the included source files as headers and warns about their anonymous namespaces.
  target_compile_options(quorate_flags INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
endif()
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
  # Support files over 2 GiB and times after 2038. The public headers use neither off_t nor time_t, so programs need not
  # set these macros. Inline functions of the standard library do use time_t, so when Quorate is a subproject, the
  # parent project chooses the size of time_t for both.
  target_compile_definitions(quorate_flags INTERFACE _FILE_OFFSET_BITS=64 $<$<BOOL:${PROJECT_IS_TOP_LEVEL}>:_TIME_BITS=64>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(arm|aarch64)")
  # Suppress the notes about ABI changes to argument passing in g++ 7 and 10.
  target_compile_options(quorate_flags INTERFACE -Wno-psabi)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # Fused multiply-add rounds differently, so a simulator seed would produce a different trace than on other CPUs.
  target_compile_options(quorate_flags INTERFACE -ffp-contract=off)
endif()
if(QUORATE_SANITIZE)
  target_compile_options(quorate_flags INTERFACE -fsanitize=${QUORATE_SANITIZE}
                                                 -fno-omit-frame-pointer)
  if(QUORATE_SANITIZE MATCHES "undefined")
    target_compile_options(quorate_flags INTERFACE -fno-sanitize-recover=undefined)
  endif()
  target_link_options(quorate_flags INTERFACE -fsanitize=${QUORATE_SANITIZE})
  # As a position-independent executable, the instrumented `quorate` applies 1.6 million relocations at every start.
  # Tests that poll with it would then starve the members that they observe.
  if(QUORATE_SANITIZE STREQUAL "address,undefined")
    target_link_options(quorate_flags INTERFACE $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
  # Instrumented programs are large, and mold links them several times faster than the default linker.
  find_program(MOLD mold)
  if(MOLD AND NOT QUORATE_FUZZ AND NOT CMAKE_CROSSCOMPILING)
    target_link_options(quorate_flags INTERFACE -fuse-ld=mold)
  endif()
endif()

# Plugins and modules for other languages are shared objects, so they can link only position-independent code.
if(NOT DEFINED CMAKE_POSITION_INDEPENDENT_CODE)
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
endif()
# A shared library exports only the declarations of the public headers, whose namespace has default visibility.
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)

find_program(QUORATE_CCACHE ccache)
if(QUORATE_CCACHE AND NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${QUORATE_CCACHE})
  # Relative paths let clones and worktrees share cached objects. g++ does not remap the paths in sanitizer reports, which
  # may therefore name another checkout. Debug builds keep absolute paths, so that a debugger finds the sources.
  if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR})
    add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
  endif()
endif()

configure_file(${PROJECT_SOURCE_DIR}/include/quorate/version.h.in ${PROJECT_BINARY_DIR}/include/quorate/version.h @ONLY)

if(QUORATE_INSTALL)
  include(GNUInstallDirs)  # Its cache variables would also apply to a parent project.
endif()
# quorate_public_headers(TARGET SCOPE) adds the include paths for <quorate/...> and the C++20 requirement to TARGET.
function(quorate_public_headers target scope)
  target_include_directories(${target} ${scope} $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                                                $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>
                                                $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  target_compile_features(${target} ${scope} cxx_std_20)
endfunction()

# quorate_optimize(LEVEL TARGET...) shortens a release build by compiling targets that have no hot path at LEVEL. A level
# that the user has chosen takes precedence.
function(quorate_optimize level)
  if(CMAKE_CXX_FLAGS_RELEASE STREQUAL "-O3 -DNDEBUG" AND NOT CMAKE_CXX_FLAGS MATCHES "-O")
    set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS $<$<CONFIG:Release>:${level}>)
  endif()
endfunction()

# quorate_module(NAME [FOLDER PATH] DEPENDS...) builds the library quorate_NAME from all *.cpp below src/NAME or
# src/PATH.
function(quorate_module name)
  cmake_parse_arguments(arg "" "FOLDER" "" ${ARGN})
  if(NOT arg_FOLDER)
    set(arg_FOLDER ${name})
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${arg_FOLDER}/*.cpp)
  add_library(quorate_${name} STATIC ${sources})
  target_include_directories(quorate_${name} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                                                    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>)
  target_link_libraries(quorate_${name} PUBLIC ${arg_UNPARSED_ARGUMENTS} PRIVATE $<BUILD_INTERFACE:quorate_flags>)
endfunction()
