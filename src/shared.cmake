# quorate_shared_libraries(LIBRARY OBSERVE TESTING [ENSEMBLE]) creates targets with these names for libquorate.so,
# libquorate_observe.so, libquorate_testing.so and libquorate_ensemble.so. Each library combines modules and exports only
# the public API.
function(quorate_shared_libraries library observe testing)
  set(ensemble ${ARGN})
  set(exports ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/exports.map)

  add_library(${library} SHARED)
  foreach(module IN LISTS quorate_modules)
    target_sources(${library} PRIVATE $<TARGET_OBJECTS:quorate_${module}>)
  endforeach()
  target_link_libraries(${library} PUBLIC CapnProto::capnp
                                   PRIVATE PkgConfig::QUORATE_ZMQ PkgConfig::QUORATE_SODIUM Threads::Threads)
  if(QUORATE_OPENSSL_FOUND)
    target_link_libraries(${library} PRIVATE ${quorate_tls} PkgConfig::QUORATE_CRYPTO)
  endif()
  quorate_public_headers(${library} PUBLIC)

  # The observability library links its own hidden copies of the internal modules that it shares with the main library.
  add_library(${observe} SHARED)
  target_sources(${observe} PRIVATE $<TARGET_OBJECTS:quorate_observe>)
  target_link_libraries(${observe} PUBLIC ${library}
                                   PRIVATE quorate_net quorate_zookeeper quorate_health quorate_http PkgConfig::QUORATE_ZMQ
                                           ${QUORATE_ZLIB_LDFLAGS})
  target_link_options(${observe} PRIVATE -Wl,--exclude-libs,ALL)

  # The test kit and the ensemble library also link hidden copies of the internal modules.
  add_library(${testing} SHARED)
  target_sources(${testing} PRIVATE $<TARGET_OBJECTS:quorate_testing>)
  target_link_libraries(${testing} PUBLIC ${library} PRIVATE quorate_group quorate_channel Threads::Threads)
  target_link_options(${testing} PRIVATE -Wl,--exclude-libs,ALL)
  set_target_properties(${testing} PROPERTIES OUTPUT_NAME quorate_testing EXPORT_NAME testing)
  if(ensemble)
    add_library(${ensemble} SHARED)
    target_sources(${ensemble} PRIVATE $<TARGET_OBJECTS:quorate_ensemble>)
    target_link_libraries(${ensemble} PUBLIC ${library} PRIVATE quorate_group quorate_zookeeper ${ZOOKEEPER_C_LIBRARY} Threads::Threads)
    target_link_options(${ensemble} PRIVATE -Wl,--exclude-libs,ALL)
    set_target_properties(${ensemble} PROPERTIES OUTPUT_NAME quorate_ensemble EXPORT_NAME ensemble)
  endif()

  set_target_properties(${library} PROPERTIES OUTPUT_NAME quorate EXPORT_NAME quorate)
  set_target_properties(${observe} PROPERTIES OUTPUT_NAME quorate_observe EXPORT_NAME observe)
  foreach(each IN ITEMS ${library} ${observe} ${testing} ${ensemble})
    set_target_properties(${each} PROPERTIES LINKER_LANGUAGE CXX LINK_DEPENDS ${exports}
                          VERSION ${PROJECT_VERSION} SOVERSION ${quorate_abi}
                          INSTALL_RPATH $ORIGIN)
    target_link_options(${each} PRIVATE -Wl,--version-script=${exports} -Wl,--no-undefined)
  endforeach()
endfunction()
