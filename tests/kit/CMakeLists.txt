# The test kit (quorate/testing.h), through its public API.
file(GLOB kit_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
quorate_test(kit_test SOURCES ${kit_tests} LINK quorate::testing LABELS kit)
