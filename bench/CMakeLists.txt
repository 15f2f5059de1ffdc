# The benchmarks of `quorate bench`, and their baselines: the same message patterns on bare libzmq.
# Like the executable, this library uses only the public headers in include/quorate. The exceptions are c/handles.h, with
# which a benchmark calls one member through both C++ and C, and the header-only encoding of the ZooKeeper protocol.
file(GLOB measurements CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
file(GLOB processes CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bare/*.cpp ${CMAKE_CURRENT_SOURCE_DIR}/member/*.cpp)
add_library(quorate_bench STATIC ${measurements} ${processes})
# The benchmark files reuse the names of file-local constants, so they cannot share a unity build.
set_source_files_properties(${measurements} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_precompile_headers(quorate_bench PRIVATE <algorithm> <chrono> <filesystem> <functional> <map> <memory> <optional>
                          <sstream> <thread> <variant> <vector>)

# The features benchmark, in a unity build of its own.
file(GLOB feature_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/features/*.cpp)
add_library(quorate_bench_features OBJECT ${feature_sources})
target_include_directories(quorate_bench_features PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench_features PRIVATE quorate::quorate quorate_flags)
target_sources(quorate_bench PRIVATE $<TARGET_OBJECTS:quorate_bench_features>)

# Simulated hosts in network namespaces. The tests use this library too.
add_library(quorate_hosts STATIC hosts/cables.cpp hosts/lans.cpp hosts/network.cpp)
target_include_directories(quorate_hosts PUBLIC hosts)
target_link_libraries(quorate_hosts PRIVATE Threads::Threads quorate_flags)

# The worker of the raft-core benchmark: the Raft core alone, in a program that counts its allocations.
file(GLOB core_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/core/*.cpp)
add_executable(quorate_bench_core ${core_sources} worker_lines.cpp)
target_include_directories(quorate_bench_core PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench_core PRIVATE quorate_raft quorate_flags)
# If g++ sees the program's replacement operator new in the same unit, it wrongly warns about the matching deallocation.
set_target_properties(quorate_bench_core PROPERTIES UNITY_BUILD OFF)
add_dependencies(quorate_bench quorate_bench_core)

# The worker of the disk benchmarks: a durable member's log storage, without the rest of the member.
add_executable(quorate_bench_disk disk/main.cpp samples.cpp worker_lines.cpp)
target_include_directories(quorate_bench_disk PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench_disk PRIVATE quorate_storage quorate_flags)
add_dependencies(quorate_bench quorate_bench_disk)

# The workload for the profile of `script/packages --optimized`.
add_executable(quorate_training training/main.cpp)
target_link_libraries(quorate_training PRIVATE quorate::quorate quorate_flags)

target_include_directories(quorate_bench PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench PUBLIC quorate::quorate quorate_hosts
                                    PRIVATE PkgConfig::QUORATE_ZMQ Threads::Threads quorate_flags quorate_c)

# The ZooKeeper client of the registry-zookeeper and serve benchmarks. Built only if libzookeeper-mt-dev is installed.
find_library(ZOOKEEPER zookeeper_mt)
mark_as_advanced(ZOOKEEPER)
if(ZOOKEEPER)
  add_executable(quorate_bench_zookeeper zookeeper/client.cpp zookeeper/bare_session.cpp samples.cpp worker_lines.cpp)
  target_compile_definitions(quorate_bench_zookeeper PRIVATE THREADED)
  target_include_directories(quorate_bench_zookeeper PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
  target_link_libraries(quorate_bench_zookeeper PRIVATE ${ZOOKEEPER} Threads::Threads quorate_flags)
  add_dependencies(quorate_bench quorate_bench_zookeeper)
endif()
