# In a project that has these sources beside its own, several of them are compiled as one, as by the presets: most of the
# work is in headers that they share. Such a project may say otherwise.
if(NOT PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 24)
endif()

# Flags that every target of the project gets, through the interface target quorate_flags.
add_library(quorate_flags INTERFACE)
target_compile_options(quorate_flags INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor
                                               -Werror)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  # False positives of g++ 12 once it optimizes: -Wrestrict on string concatenation (GCC bug 105651),
  # -Wmaybe-uninitialized on moved std::optional and std::variant under the sanitizers (105562).
  target_compile_options(quorate_flags INTERFACE -Wno-restrict -Wno-maybe-uninitialized)
endif()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Several sources as one look like headers of a source to it.
  target_compile_options(quorate_flags INTERFACE -Wno-subobject-linkage)
endif()
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
  # Files of more than 2 GiB, and times after 2038. The public headers have neither off_t nor time_t, so programs needn't
  # do the same. Inline functions of the standard library have: a project that compiles these sources with its own
  # chooses its time_t for both.
  target_compile_definitions(quorate_flags INTERFACE _FILE_OFFSET_BITS=64 $<$<BOOL:${PROJECT_IS_TOP_LEVEL}>:_TIME_BITS=64>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(arm|aarch64)")
  # Notes on how g++ 7 and 10 changed the passing of arguments.
  target_compile_options(quorate_flags INTERFACE -Wno-psabi)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # A fused multiply-add rounds otherwise, and a seed of the simulator would tell another story.
  target_compile_options(quorate_flags INTERFACE -ffp-contract=off)
endif()
if(QUORATE_SANITIZE)
  target_compile_options(quorate_flags INTERFACE -fsanitize=${QUORATE_SANITIZE}
                                                 -fno-omit-frame-pointer)
  if(QUORATE_SANITIZE MATCHES "undefined")
    target_compile_options(quorate_flags INTERFACE -fno-sanitize-recover=undefined)
  endif()
  target_link_options(quorate_flags INTERFACE -fsanitize=${QUORATE_SANITIZE})
  # Instrumented programs are large, and mold links them several times faster than the default linker.
  find_program(MOLD mold)
  if(MOLD AND NOT QUORATE_FUZZ AND NOT CMAKE_CROSSCOMPILING)
    target_link_options(quorate_flags INTERFACE -fuse-ld=mold)
  endif()
endif()

# A plugin or a module of another language is a shared object, and takes only code that can be moved.
if(NOT DEFINED CMAKE_POSITION_INDEPENDENT_CODE)
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
endif()
# What the public headers declare is visible in a shared library (their namespace says so), and nothing else.
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

configure_file(${PROJECT_SOURCE_DIR}/include/quorate/version.h.in ${PROJECT_BINARY_DIR}/include/quorate/version.h @ONLY)

# quorate_public_headers(TARGET SCOPE): what includes <quorate/…> by linking TARGET finds it.
function(quorate_public_headers target scope)
  target_include_directories(${target} ${scope} $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                                                $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>
                                                $<INSTALL_INTERFACE:include>)
  target_compile_features(${target} ${scope} cxx_std_20)
endfunction()

# quorate_module(NAME [FOLDER PATH] DEPENDS…): the library quorate_NAME, built from all *.cpp below src/NAME or src/PATH.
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
