# The pure modules, and what is pure of the others: one program a module.
foreach(module base raft registry consensus codec wire storage net group zookeeper serving ensemble observe apps)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${module}/*.cpp)
  if(sources AND TARGET quorate_${module})
    quorate_test(unit_${module} SOURCES ${sources} LINK quorate_${module} LABELS unit SLOTS 2)
  endif()
endforeach()
# It has Cap'n Proto's types in its header.
target_link_libraries(unit_codec PRIVATE quorate_schemas)
if(QUORATE_OPENSSL_FOUND)
  target_compile_definitions(unit_net PRIVATE QUORATE_HAS_OPENSSL=1)
endif()
# A plain list of nodes, to compare with.
target_link_libraries(unit_registry PRIVATE quorate_sim)
# Folders whose power is cut.
target_link_libraries(unit_storage PRIVATE quorate_sim)
if(CMAKE_CROSSCOMPILING_EMULATOR)
  target_compile_definitions(unit_storage PRIVATE QUORATE_EMULATED)
endif()
# One test counts allocations, as those of the loop do.
set(allocations ${PROJECT_SOURCE_DIR}/tests/integration/steady/allocations.cpp)
target_sources(unit_group PRIVATE ${allocations})
# With its operator new in sight, g++ takes what frees for a mistake.
set_source_files_properties(${allocations} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# A data directory of each format that was ever released.
target_compile_definitions(unit_storage PRIVATE QUORATE_FORMATS="${PROJECT_SOURCE_DIR}/tests/formats")
# What each protocol level has written.
foreach(program unit_wire unit_consensus)
  target_compile_definitions(${program} PRIVATE QUORATE_PROTOCOL="${PROJECT_SOURCE_DIR}/tests/protocol")
endforeach()
