# What Quorate stands on; all of it Debian packages (script/bootstrap installs them).
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
# zmq.h includes nothing of what libzmq itself was built with. pkg-config tells those folders all the same,
# and CMake hands them on in another way when it configures again, which would compile everything anew.
set_target_properties(PkgConfig::ZMQ PROPERTIES INTERFACE_COMPILE_OPTIONS ""
                      INTERFACE_INCLUDE_DIRECTORIES "${ZMQ_INCLUDEDIR}")
find_path(CPPZMQ_HEADERS zmq.hpp REQUIRED)
mark_as_advanced(CPPZMQ_HEADERS)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
# TLS for ZooKeeper's clients, and a fast cipher between members with keys; without it there is neither.
pkg_check_modules(OPENSSL openssl>=3.0)
if(OPENSSL_FOUND)
  pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
  # Only a program that serves ZooKeeper's clients needs the library for TLS, and only that is linked with it.
  set(quorate_tls -Wl,--push-state,--as-needed,-L${OPENSSL_LIBDIR},-lssl,--pop-state)
endif()
find_package(CapnProto REQUIRED)
find_package(spdlog REQUIRED)
# By pkg-config: its CMake file asks for the headers of civetweb and curl, which are inside of it.
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-pull)
if(QUORATE_BUILD_EXECUTABLE)
  find_package(Boost REQUIRED COMPONENTS program_options)
endif()
find_package(nlohmann_json REQUIRED)  # headers alone
if(QUORATE_BUILD_PYTHON)
  # The system's own, for which its packages are, unless another is named or a virtual environment is active.
  if(NOT Python3_EXECUTABLE AND NOT DEFINED ENV{VIRTUAL_ENV} AND EXISTS /usr/bin/python3)
    set(Python3_EXECUTABLE /usr/bin/python3)
  endif()
  find_package(Python3 3.11 COMPONENTS Interpreter Development.Module)
  if(Python3_FOUND AND QUORATE_ARCHITECTURE)
    # The interpreter has told the ending of its own modules.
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

# Cap'n Proto's headers warn under our flags: they count as system headers (IMPORTED targets do).
# quorate_schema(NAME FILES…): a library of the generated code of schema/FILES.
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
