# Tests with real sockets, processes and threads, in one folder per module.
file(GLOB net_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/net/*.cpp)
quorate_test(integration_net SOURCES ${net_tests} LINK quorate_net quorate_http PkgConfig::QUORATE_ZMQ
             PkgConfig::QUORATE_SODIUM LABELS integration)

foreach(room group ensemble memory netns steady storm)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${room}/CMakeLists.txt)
    add_subdirectory(${room})
  endif()
endforeach()
