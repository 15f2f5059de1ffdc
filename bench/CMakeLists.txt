# The measurements of `quorate bench`, and the same patterns on bare libzmq to hold them against.
# Like the executable it is part of, it sees include/quorate alone.
file(GLOB measurements CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
file(GLOB processes CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bare/*.cpp ${CMAKE_CURRENT_SOURCE_DIR}/member/*.cpp)
add_library(quorate_bench STATIC ${measurements} ${processes})
# Each measurement has its own bounds and rounds.
set_source_files_properties(${measurements} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Hosts in network namespaces; tests use them, too.
add_library(quorate_hosts STATIC hosts/network.cpp)
target_include_directories(quorate_hosts PUBLIC hosts)
target_link_libraries(quorate_hosts PRIVATE quorate_flags)

# What raft-core starts: the core without the rest, in a program that counts its allocations.
file(GLOB core_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/core/*.cpp)
add_executable(quorate_bench_core ${core_sources} worker_lines.cpp)
target_include_directories(quorate_bench_core PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench_core PRIVATE quorate_raft quorate_flags)
# With its operator new in sight, g++ takes what frees for a mistake.
set_target_properties(quorate_bench_core PROPERTIES UNITY_BUILD OFF)
add_dependencies(quorate_bench quorate_bench_core)

# What the measurements of disks start: the log that a durable member keeps, without the rest.
add_executable(quorate_bench_disk disk/main.cpp samples.cpp worker_lines.cpp)
target_include_directories(quorate_bench_disk PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench_disk PRIVATE quorate_storage quorate_flags)
add_dependencies(quorate_bench quorate_bench_disk)

target_include_directories(quorate_bench PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_bench PUBLIC quorate::quorate quorate_hosts
                                    PRIVATE PkgConfig::ZMQ Threads::Threads quorate_flags)

# What registry-zookeeper starts: a client of Apache's ZooKeeper, where Debian's libzookeeper-mt-dev is installed.
find_library(ZOOKEEPER zookeeper_mt)
mark_as_advanced(ZOOKEEPER)
if(ZOOKEEPER)
  add_executable(quorate_bench_zookeeper zookeeper/client.cpp zookeeper/bare_session.cpp samples.cpp worker_lines.cpp)
  target_compile_definitions(quorate_bench_zookeeper PRIVATE THREADED)
  target_include_directories(quorate_bench_zookeeper PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
  target_link_libraries(quorate_bench_zookeeper PRIVATE ${ZOOKEEPER} Threads::Threads quorate_flags)
  add_dependencies(quorate_bench quorate_bench_zookeeper)
endif()
