# Finds Quorate's dependencies. All of them are Debian packages, which script/bootstrap installs.
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
# zmq.h includes no headers of libzmq's own dependencies, but pkg-config lists their folders anyway. Drop them, because
# CMake passes them differently after reconfiguring, which would recompile everything.
set_target_properties(PkgConfig::ZMQ PROPERTIES INTERFACE_COMPILE_OPTIONS ""
                      INTERFACE_INCLUDE_DIRECTORIES "${ZMQ_INCLUDEDIR}")
find_path(CPPZMQ_HEADERS zmq.hpp REQUIRED)
mark_as_advanced(CPPZMQ_HEADERS)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
# OpenSSL is optional. It provides TLS for ZooKeeper clients and a fast cipher between members that have keys.
pkg_check_modules(OPENSSL openssl>=3.0)
if(OPENSSL_FOUND)
  pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
  # Only programs that serve ZooKeeper clients need libssl, so link it with --as-needed.
  set(quorate_tls -Wl,--push-state,--as-needed,-L${OPENSSL_LIBDIR},-lssl,--pop-state)
endif()
find_package(CapnProto REQUIRED)
find_package(spdlog REQUIRED)
# Use pkg-config, because prometheus-cpp's CMake file demands the headers of civetweb and curl, which it uses
# internally.
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-pull)
if(QUORATE_BUILD_EXECUTABLE)
  find_package(Boost REQUIRED COMPONENTS program_options)
endif()
find_package(nlohmann_json REQUIRED)  # header-only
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
if(QUORATE_BUILD_TESTS)
  find_package(GTest REQUIRED)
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
  target_link_libraries(${name} PUBLIC CapnProto::capnp)
  if(QUORATE_SANITIZE)
    target_compile_options(${name} PRIVATE -fsanitize=${QUORATE_SANITIZE})
  endif()
endfunction()
