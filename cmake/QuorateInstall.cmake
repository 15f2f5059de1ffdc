# Install rules for the libraries, the public headers, the executable (if it was built), and the package files for
# find_package(quorate) and pkg-config. tests/install builds programs against the installed files.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

# quorate_describe_libraries(FOLDER KIND LIBDIR PREFIX) writes the CMake and pkg-config package files for the libraries
# in LIBDIR to FOLDER. KIND is static or shared. PREFIX is the value of `prefix` in quorate.pc.
function(quorate_describe_libraries folder kind libdir prefix)
  if(kind STREQUAL "static")
    set(quorate_static TRUE)
    set(libraries ${quorate_modules})
    list(REVERSE libraries)  # a static library must precede its dependencies on the link line
    list(TRANSFORM libraries PREPEND -lquorate_)
    list(JOIN libraries " " libraries)
    set(needs "capnp libzmq libsodium")
    set(quorate_crypto)
    if(QUORATE_OPENSSL_FOUND)
      string(APPEND libraries " ${quorate_tls}")
      string(APPEND needs " libcrypto")
      set(quorate_crypto "\"QUORATE_CRYPTO libcrypto\"")
    endif()
    string(JOIN " " observe_libraries -lquorate_observe -lquorate_http ${QUORATE_ZLIB_LDFLAGS})
    set(ensemble_libraries "-lquorate_ensemble -lzookeeper_mt")
  else()
    set(quorate_static FALSE)
    set(libraries -lquorate)
    set(needs capnp)
    set(observe_libraries -lquorate_observe)
    set(ensemble_libraries -lquorate_ensemble)
  endif()
  configure_package_config_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/quorateConfig.cmake.in ${folder}/quorateConfig.cmake
                                INSTALL_DESTINATION ${libdir}/cmake/quorate)
  # Source code stays compatible, so a project that asks for 0.1 accepts 0.2.
  write_basic_package_version_file(${folder}/quorateConfigVersion.cmake COMPATIBILITY SameMajorVersion)
  set(description "Raft-based coordination for real-time components")
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/quorate.pc.in ${folder}/quorate.pc @ONLY)
  set(description "Metrics, logging and remote inspection for Quorate groups")
  set(libraries ${observe_libraries})
  set(needs quorate)
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/quorate.pc.in ${folder}/quorate-observe.pc @ONLY)
  set(description "Quorate's registry and lock API on a ZooKeeper ensemble")
  set(libraries ${ensemble_libraries})
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/quorate.pc.in ${folder}/quorate-ensemble.pc @ONLY)
  set(description "A simulated cluster for testing components that use Quorate")
  set(libraries -lquorate_testing)
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/quorate.pc.in ${folder}/quorate-testing.pc @ONLY)
endfunction()

set_target_properties(quorate_observability PROPERTIES EXPORT_NAME observe)
set_target_properties(quorate_test_kit PROPERTIES EXPORT_NAME testing)
set(libraries quorate quorate_observability quorate_test_kit)
if(TARGET quorate_on_ensembles)
  set_target_properties(quorate_on_ensembles PROPERTIES EXPORT_NAME ensemble)
  list(APPEND libraries quorate_on_ensembles)
  set(ensemble ensemble)
endif()
set(kind shared)
if(NOT BUILD_SHARED_LIBS)
  set(modules ${quorate_modules} http observe testing ${ensemble})
  list(TRANSFORM modules PREPEND quorate_)
  list(APPEND libraries ${modules})
  set(kind static)
endif()
# Make the prefix relative to the location of the .pc file, because the prefix may be chosen at install time.
file(RELATIVE_PATH upwards /prefix/${CMAKE_INSTALL_LIBDIR}/pkgconfig /prefix)
set(described ${PROJECT_BINARY_DIR}/${kind})
quorate_describe_libraries(${described} ${kind} ${CMAKE_INSTALL_LIBDIR} "\${pcfiledir}/${upwards}")

# Building this target builds everything that `cmake --install` needs.
add_custom_target(quorate_to_install)
add_dependencies(quorate_to_install ${libraries})
install(TARGETS ${libraries} EXPORT quorateTargets
        LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(EXPORT quorateTargets NAMESPACE quorate:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/quorate)
install(FILES ${described}/quorateConfig.cmake ${described}/quorateConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/quorate)
install(FILES ${described}/quorate.pc ${described}/quorate-observe.pc ${described}/quorate-testing.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
if(ensemble)
  install(FILES ${described}/quorate-ensemble.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()

# QuoratePackages.cmake maps these install components to Debian packages.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/quorate ${PROJECT_BINARY_DIR}/include/quorate
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development FILES_MATCHING PATTERN *.h)
if(QUORATE_BUILD_EXECUTABLE)
  add_dependencies(quorate_to_install quorate_cli quorate_bench_cli)
  if(BUILD_SHARED_LIBS AND NOT DEFINED CMAKE_INSTALL_RPATH)
    file(RELATIVE_PATH to_libraries ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR})
    set_target_properties(quorate_cli quorate_bench_cli PROPERTIES INSTALL_RPATH $ORIGIN/${to_libraries})
  endif()
  install(TARGETS quorate_cli quorate_bench_cli RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT command)
  install(FILES ${PROJECT_SOURCE_DIR}/packaging/quorate@.service ${PROJECT_SOURCE_DIR}/packaging/quorate-run@.service
                ${PROJECT_SOURCE_DIR}/packaging/quorate-page@.service
                ${PROJECT_SOURCE_DIR}/packaging/quorate-serve@.service
          DESTINATION lib/systemd/system COMPONENT command)
  install(FILES ${PROJECT_SOURCE_DIR}/packaging/alerts.yml DESTINATION ${CMAKE_INSTALL_DATADIR}/quorate COMPONENT command)
  if(quorate_pages)
    add_dependencies(quorate_to_install quorate_manual)
    install(DIRECTORY ${quorate_pages}/man1 DESTINATION ${CMAKE_INSTALL_MANDIR} COMPONENT command)
    install(FILES ${quorate_pages}/quorate DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
            COMPONENT command)
  endif()
endif()
if(TARGET quorate_python)
  add_dependencies(quorate_to_install quorate_python)
  # Below /usr/local, Debian's Python searches dist-packages, while other builds of Python search site-packages.
  cmake_path(GET Python3_SITEARCH FILENAME packages)
  set(QUORATE_INSTALL_PYTHONDIR lib/python${Python3_VERSION_MAJOR}.${Python3_VERSION_MINOR}/${packages} CACHE STRING
      "Install directory of the Python package, relative to the prefix")
  if(BUILD_SHARED_LIBS)
    file(RELATIVE_PATH to_libraries /prefix/${QUORATE_INSTALL_PYTHONDIR}/quorate /prefix/${CMAKE_INSTALL_LIBDIR})
    set_target_properties(quorate_python PROPERTIES INSTALL_RPATH $ORIGIN/${to_libraries})
  endif()
  quorate_install_python(${QUORATE_INSTALL_PYTHONDIR})
  quorate_install_python(. COMPONENT wheel EXCLUDE_FROM_ALL)
endif()
