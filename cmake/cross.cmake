# The toolchain file of the presets armhf and arm64. It uses Debian's cross compiler, the libraries that script/sysroot
# has unpacked, and qemu to run target programs during the build and the tests. QUORATE_ARCHITECTURE is Debian's name
# for the target architecture.
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES QUORATE_ARCHITECTURE)
set(CMAKE_SYSTEM_NAME Linux)
if(QUORATE_ARCHITECTURE STREQUAL "armhf")
  set(CMAKE_SYSTEM_PROCESSOR arm)
  set(CMAKE_LIBRARY_ARCHITECTURE arm-linux-gnueabihf)
  set(processor cortex-a8)  # as in a BeagleBone; has no integer division instruction
elseif(QUORATE_ARCHITECTURE STREQUAL "arm64")
  set(CMAKE_SYSTEM_PROCESSOR aarch64)
  set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
  set(processor cortex-a53)  # as in a Raspberry Pi 3
else()
  message(FATAL_ERROR "Invalid QUORATE_ARCHITECTURE '${QUORATE_ARCHITECTURE}': expected armhf or arm64")
endif()
set(CMAKE_C_COMPILER ${CMAKE_LIBRARY_ARCHITECTURE}-gcc)
set(CMAKE_CXX_COMPILER ${CMAKE_LIBRARY_ARCHITECTURE}-g++)

cmake_path(SET CMAKE_SYSROOT NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../build/sysroot/${QUORATE_ARCHITECTURE})
if(NOT EXISTS ${CMAKE_SYSROOT}/packages)
  message(FATAL_ERROR "The target's libraries are missing: run script/sysroot ${QUORATE_ARCHITECTURE}")
endif()
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${CMAKE_SYSTEM_PROCESSOR} -cpu ${processor} -L ${CMAKE_SYSROOT})

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)

# The host's Python generates the sources of the Python package, which are compiled against the target's headers.
file(GLOB Python3_INCLUDE_DIR ${CMAKE_SYSROOT}/usr/include/python3.*)
