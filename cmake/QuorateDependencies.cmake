# Finds the dependencies of what is being built, and reports all missing ones in one message. docs/how-to/packages.md
# lists the same versions. Results are cached under QUORATE_ names, so that they cannot replace a parent project's.
set(missing "")
# quorate_require(VARIABLE DESCRIPTION DEBIAN_PACKAGES) records a dependency as missing unless VARIABLE is true.
macro(quorate_require variable description packages)
  if(NOT ${variable})
    string(APPEND missing "  ${description} (Debian: ${packages})\n")
  endif()
endmacro()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 11)
  quorate_require(FALSE "g++ 11 or later, not ${CMAKE_CXX_COMPILER_VERSION}" g++)
endif()
string(APPEND CMAKE_REQUIRED_FLAGS " -w")  # CMake's test programs do not compile with strict C flags
find_package(Threads REQUIRED)
include(CheckLibraryExists)
check_library_exists(pthread sem_clockwait "" QUORATE_HAS_SEM_CLOCKWAIT)
quorate_require(QUORATE_HAS_SEM_CLOCKWAIT
                "glibc 2.32 or later: this C library has no sem_clockwait(), and musl is not supported" libc6-dev)
find_package(PkgConfig QUIET)
quorate_require(PKG_CONFIG_FOUND "pkg-config, which finds libzmq and libsodium" pkg-config)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(QUORATE_ZMQ QUIET IMPORTED_TARGET libzmq>=4.3.4)
  pkg_check_modules(QUORATE_SODIUM QUIET IMPORTED_TARGET libsodium>=1.0.18)
  # OpenSSL is optional. It provides TLS for ZooKeeper clients and a fast cipher between members that have keys.
  pkg_check_modules(QUORATE_OPENSSL openssl>=3.0)
  # zlib is optional. With it, quorate::observe compresses the metrics for clients that accept gzip.
  pkg_check_modules(QUORATE_ZLIB QUIET zlib)
endif()
quorate_require(QUORATE_ZMQ_FOUND "libzmq 4.3.4 or later" libzmq3-dev)
quorate_require(QUORATE_SODIUM_FOUND "libsodium 1.0.18 or later" libsodium-dev)
find_path(QUORATE_CPPZMQ_HEADERS zmq.hpp HINTS ${CPPZMQ_HEADERS} ${QUORATE_ZMQ_INCLUDEDIR})
mark_as_advanced(QUORATE_CPPZMQ_HEADERS)
quorate_require(QUORATE_CPPZMQ_HEADERS "cppzmq 4.8 or later" cppzmq-dev)
if(NOT TARGET capnp_tool)  # a parent project may build its own copy
  find_package(CapnProto 0.8 QUIET)
  quorate_require(CapnProto_FOUND "Cap'n Proto 0.8 or later" "libcapnp-dev capnproto")
endif()
if(IS_ABSOLUTE "${CAPNP_EXECUTABLE}" AND NOT EXISTS "${CAPNP_EXECUTABLE}")
  quorate_require(FALSE "the Cap'n Proto compiler ${CAPNP_EXECUTABLE}" capnproto)
endif()
if(NOT TARGET nlohmann_json::nlohmann_json)  # a parent project may have its own copy
  find_package(nlohmann_json 3.10 QUIET)
  quorate_require(nlohmann_json_FOUND "nlohmann/json 3.10 or later" nlohmann-json3-dev)
endif()
if(QUORATE_BUILD_EXECUTABLE)
  find_package(Boost 1.74 CONFIG QUIET COMPONENTS program_options)
  quorate_require(Boost_FOUND "Boost.Program_options 1.74 or later, for the executable" libboost-program-options-dev)
endif()
if(QUORATE_BUILD_TESTS)
  find_package(GTest QUIET)
  quorate_require(GTest_FOUND "GoogleTest, unless QUORATE_BUILD_TESTS is OFF" libgtest-dev)
endif()
if(missing)
  message(FATAL_ERROR "Quorate cannot find these dependencies:\n${missing}"
                      "Install them, or add their installation prefix to CMAKE_PREFIX_PATH.")
endif()

# zmq.h includes no headers of libzmq's own dependencies, but pkg-config lists their folders anyway. Drop them, because
# CMake passes them differently after reconfiguring, which would recompile everything.
set_target_properties(PkgConfig::QUORATE_ZMQ PROPERTIES INTERFACE_COMPILE_OPTIONS ""
                      INTERFACE_INCLUDE_DIRECTORIES "${QUORATE_ZMQ_INCLUDEDIR}")
if(QUORATE_OPENSSL_FOUND)
  pkg_check_modules(QUORATE_CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
  # Only programs that serve ZooKeeper clients need libssl, so link it with --as-needed.
  set(quorate_tls -Wl,--push-state,--as-needed,-L${QUORATE_OPENSSL_LIBDIR},-lssl,--pop-state)
endif()
if(QUORATE_BUILD_PYTHON)
  # Prefer the system Python, which the distribution's packages target, unless the user has selected another interpreter
  # or activated a virtual environment.
  if(NOT Python3_EXECUTABLE AND NOT DEFINED ENV{VIRTUAL_ENV} AND EXISTS /usr/bin/python3)
    set(Python3_EXECUTABLE /usr/bin/python3)
  endif()
  find_package(Python3 3.11 COMPONENTS Interpreter Development.Module)
  if(Python3_FOUND AND QUORATE_ARCHITECTURE)
    # When cross-compiling, the interpreter reports the host's module suffix. Use the target's suffix instead.
    set(Python3_SOABI cpython-${Python3_VERSION_MAJOR}${Python3_VERSION_MINOR}-${CMAKE_LIBRARY_ARCHITECTURE})
  endif()
  if(Python3_FOUND)
    find_package(pybind11 2.10 CONFIG QUIET)
  endif()
  if(NOT pybind11_FOUND)
    message(STATUS "The Python package is not built: it needs Python 3.11 with its headers, and pybind11")
  endif()
endif()

# quorate_schema(NAME FILES...) builds the library NAME from the code that Cap'n Proto generates for schema/FILES.
# Cap'n Proto's headers cause warnings with our flags, so they are included as system headers (the default for IMPORTED
# targets).
function(quorate_schema name)
  set(CAPNPC_SRC_PREFIX ${PROJECT_SOURCE_DIR}/schema)
  set(CAPNPC_OUTPUT_DIR ${PROJECT_BINARY_DIR}/schema)
  file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR})
  list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/schema/)
  capnp_generate_cpp(sources headers ${ARGN})
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} SYSTEM PUBLIC $<BUILD_INTERFACE:${CAPNPC_OUTPUT_DIR}>)
  target_link_libraries(${name} PUBLIC CapnProto::capnp PRIVATE ${quorate_overrides})
  if(QUORATE_SANITIZE)
    target_compile_options(${name} PRIVATE -fsanitize=${QUORATE_SANITIZE})
  endif()
endfunction()
