# Builds one library per module. docs/internals/architecture.md describes the modules, and
# tests/house/check_layers.py enforces their dependencies.
quorate_schema(quorate_schemas log.capnp wire.capnp)

quorate_module(base)
quorate_module(raft quorate_base)
quorate_module(registry quorate_base)
quorate_module(consensus quorate_registry)
target_link_libraries(quorate_consensus PRIVATE quorate_schemas)
quorate_module(codec quorate_raft quorate_consensus)
target_link_libraries(quorate_codec PRIVATE quorate_schemas)
quorate_module(wire quorate_codec)
target_link_libraries(quorate_wire PRIVATE quorate_schemas)
quorate_module(storage quorate_codec)
target_link_libraries(quorate_storage PRIVATE quorate_schemas PkgConfig::QUORATE_SODIUM Threads::Threads)
quorate_module(channel quorate_base)
quorate_module(net quorate_wire quorate_channel)
target_link_libraries(quorate_net PRIVATE PkgConfig::QUORATE_ZMQ PkgConfig::QUORATE_SODIUM CapnProto::kj Threads::Threads)
quorate_module(zookeeper FOLDER zookeeper/server quorate_registry)
target_link_libraries(quorate_zookeeper PRIVATE PkgConfig::QUORATE_SODIUM)
if(QUORATE_OPENSSL_FOUND)
  foreach(module IN ITEMS quorate_net quorate_zookeeper)
    target_link_libraries(${module} PRIVATE PkgConfig::QUORATE_CRYPTO)
    target_compile_definitions(${module} PRIVATE QUORATE_HAS_OPENSSL=1)
  endforeach()
  target_link_libraries(quorate_zookeeper PRIVATE ${quorate_tls})
endif()
# The executable links this module too. It must not call into the rest of the library.
quorate_module(standby)
target_link_libraries(quorate_standby PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
quorate_module(group quorate_wire quorate_net quorate_storage quorate_standby)
target_link_libraries(quorate_group PRIVATE PkgConfig::QUORATE_ZMQ PkgConfig::QUORATE_SODIUM Threads::Threads)
target_include_directories(quorate_group SYSTEM PRIVATE ${QUORATE_CPPZMQ_HEADERS})
# Lets a member serve ZooKeeper clients.
quorate_module(serving FOLDER zookeeper/serving quorate_group quorate_zookeeper)
target_link_libraries(quorate_serving PRIVATE CapnProto::kj)
# The recipes depend on the public headers, apart from the exceptions in check_layers.py.
quorate_module(recipes)
target_link_libraries(quorate_recipes PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
quorate_module(http)
target_link_libraries(quorate_http PRIVATE Threads::Threads)
quorate_module(health quorate_standby)
quorate_module(observe quorate_group)
target_link_libraries(quorate_observe PRIVATE quorate_health quorate_http PkgConfig::QUORATE_ZMQ PkgConfig::QUORATE_SODIUM
                                              ${QUORATE_ZLIB_LDFLAGS})
if(QUORATE_ZLIB_FOUND)
  target_include_directories(quorate_observe SYSTEM PRIVATE ${QUORATE_ZLIB_INCLUDE_DIRS})
  target_compile_definitions(quorate_observe PRIVATE QUORATE_HAS_ZLIB=1)
endif()
# The code that copies trees between ZooKeeper ensembles is part of quorate_observe. It is a unit of its own, so
# that it is linked only into programs that use it.
file(GLOB copying CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/zookeeper/copying/*.cpp)
get_target_property(observing quorate_observe SOURCES)
set_source_files_properties(${observing} PROPERTIES UNITY_GROUP observing)
set_source_files_properties(${copying} PROPERTIES UNITY_GROUP copying)
set_target_properties(quorate_observe PROPERTIES UNITY_BUILD_MODE GROUP)
target_sources(quorate_observe PRIVATE ${copying})
target_link_libraries(quorate_observe PRIVATE quorate_zookeeper)
# These modules format status reports, or wait for a remote server.
quorate_optimize(-O1 quorate_standby quorate_http quorate_observe)
# The registry backend for a ZooKeeper ensemble is a separate library, built only if Apache's C client is installed.
if(NOT PROJECT_IS_TOP_LEVEL)
  set(quorate_uncached NO_CACHE)  # a parent project may use the same names
endif()
find_library(ZOOKEEPER_C_LIBRARY zookeeper_mt ${quorate_uncached})
find_path(ZOOKEEPER_C_HEADERS zookeeper/zookeeper.h ${quorate_uncached})
if(ZOOKEEPER_C_LIBRARY AND ZOOKEEPER_C_HEADERS)
  quorate_module(ensemble FOLDER zookeeper/ensemble quorate_group quorate_zookeeper)
  target_include_directories(quorate_ensemble SYSTEM PRIVATE ${ZOOKEEPER_C_HEADERS})
  target_link_libraries(quorate_ensemble PRIVATE $<BUILD_INTERFACE:${ZOOKEEPER_C_LIBRARY}>
                                                 $<INSTALL_INTERFACE:zookeeper_mt> Threads::Threads)
endif()

# The test kit and the simulator that it runs on. Production programs do not link it.
quorate_module(testing quorate_group quorate_channel)

# The modules that make up the main library, each listed before the modules that depend on it.
set(quorate_modules schemas base raft registry consensus codec storage wire channel net standby group zookeeper
                    serving recipes)
set(quorate_modules ${quorate_modules} PARENT_SCOPE)

# The targets that users link: either the static modules or, with BUILD_SHARED_LIBS, shared libraries made from them.
if(BUILD_SHARED_LIBS)
  include(shared.cmake)
  if(TARGET quorate_ensemble)
    set(ensemble quorate_on_ensembles)
  endif()
  quorate_shared_libraries(quorate quorate_observability quorate_test_kit ${ensemble})
else()
  # LINK_ONLY keeps the modules' include path, src, from the user's targets.
  add_library(quorate INTERFACE)
  target_link_libraries(quorate INTERFACE $<LINK_ONLY:quorate_recipes> $<LINK_ONLY:quorate_serving> CapnProto::capnp)
  # The observability library: Prometheus metrics, logging, and queries to running members.
  add_library(quorate_observability INTERFACE)
  target_link_libraries(quorate_observability INTERFACE quorate $<LINK_ONLY:quorate_observe>)
  add_library(quorate_test_kit INTERFACE)
  target_link_libraries(quorate_test_kit INTERFACE $<LINK_ONLY:quorate_testing> quorate)
  quorate_public_headers(quorate INTERFACE)
  if(TARGET quorate_ensemble)
    add_library(quorate_on_ensembles INTERFACE)
    target_link_libraries(quorate_on_ensembles INTERFACE quorate $<LINK_ONLY:quorate_ensemble>)
  endif()
endif()
add_library(quorate::quorate ALIAS quorate)
add_library(quorate::observe ALIAS quorate_observability)
add_library(quorate::testing ALIAS quorate_test_kit)
if(TARGET quorate_on_ensembles)
  add_library(quorate::ensemble ALIAS quorate_on_ensembles)
endif()

# The C interface. libquorate-c.so is shared in every build and contains its own hidden copy of the modules, so its
# users need neither a C++ compiler nor a particular version of libquorate.
quorate_module(c)
quorate_public_headers(quorate_c PRIVATE)
# Otherwise g++ moves the halves of an id into one vector through the stack, which stalls longer than a query takes.
target_compile_options(quorate_c PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-tree-slp-vectorize>)
target_link_libraries(quorate_c INTERFACE quorate::observe)
if(QUORATE_BUILD_C)
  add_library(quorate_c_shared SHARED $<TARGET_OBJECTS:quorate_c>)
  add_library(quorate::c ALIAS quorate_c_shared)
  target_link_libraries(quorate_c_shared PRIVATE quorate_observe $<BUILD_INTERFACE:quorate_flags>)
  target_include_directories(quorate_c_shared INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                             $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>
                             $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  set(exports ${CMAKE_CURRENT_SOURCE_DIR}/c/exports.map)
  # nodelete: a host name lookup may still be running on its thread when the program calls dlclose().
  # now: lazy binding would run the dynamic linker inside a control loop.
  target_link_options(quorate_c_shared PRIVATE LINKER:--version-script=${exports},-z,nodelete,-z,now)
  if(NOT QUORATE_SANITIZE)  # clang leaves a sanitizer's symbols to the executable
    target_link_options(quorate_c_shared PRIVATE LINKER:--no-undefined)
  endif()
  set_target_properties(quorate_c_shared PROPERTIES OUTPUT_NAME quorate-c EXPORT_NAME c LINKER_LANGUAGE CXX
                        LINK_DEPENDS ${exports} SOVERSION ${quorate_c_abi} VERSION ${quorate_c_abi}.${PROJECT_VERSION})
endif()
