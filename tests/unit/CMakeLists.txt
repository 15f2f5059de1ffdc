# Unit tests, in one program per module.
foreach(module base raft registry consensus codec wire storage channel net standby health group zookeeper serving ensemble observe apps)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${module}/*.cpp)
  if(sources AND TARGET quorate_${module})
    quorate_test(unit_${module} SOURCES ${sources} LINK quorate_${module} LABELS unit SLOTS 2)
  endif()
endforeach()
foreach(module channel storage group)
  target_link_libraries(unit_${module} PRIVATE invariants_${module})
endforeach()
target_link_libraries(unit_serving PRIVATE invariants_group)
# The codecs' headers use the generated Cap'n Proto types.
target_link_libraries(unit_consensus PRIVATE quorate_schemas)
target_link_libraries(unit_codec PRIVATE quorate_schemas)
# One test uses them to build malformed frames.
target_link_libraries(unit_wire PRIVATE quorate_schemas)
if(QUORATE_OPENSSL_FOUND)
  target_compile_definitions(unit_net PRIVATE QUORATE_HAS_OPENSSL=1)
endif()
# The registry's reference model, and a file system that can lose power. Linking their libraries would make the `asan` part
# build the whole simulator.
target_sources(unit_registry PRIVATE ${PROJECT_SOURCE_DIR}/tests/sim/world/plain_registry.cpp)
target_sources(unit_storage PRIVATE ${PROJECT_SOURCE_DIR}/src/testing/sim/cut_folder.cpp)
if(CMAKE_CROSSCOMPILING_EMULATOR)
  target_compile_definitions(unit_observe PRIVATE QUORATE_EMULATED)
  target_compile_definitions(unit_storage PRIVATE QUORATE_EMULATED)
endif()
# One test counts allocations, with the counter from integration/steady.
set(allocations ${PROJECT_SOURCE_DIR}/tests/integration/steady/allocations.cpp)
target_sources(unit_group PRIVATE ${allocations})
# If g++ sees the replacement operator new in the same unit, it wrongly warns about the matching deallocation.
set_source_files_properties(${allocations} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# A data directory of each format that was ever released.
target_compile_definitions(unit_storage PRIVATE QUORATE_FORMATS="${PROJECT_SOURCE_DIR}/tests/formats")
# Samples of each protocol level.
foreach(program unit_wire unit_consensus)
  target_compile_definitions(${program} PRIVATE QUORATE_PROTOCOL="${PROJECT_SOURCE_DIR}/tests/protocol")
endforeach()
