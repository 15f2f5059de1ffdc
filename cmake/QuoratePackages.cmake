# Debian packages. `cpack -G DEB` in the build folder makes them of what was built; the target `packages` first builds what
# is in them, and nothing else.
#   libquorate0      libquorate.so.0 and libquorate_observe.so.0
#   libquorate-dev   the headers, and what CMake and pkg-config read
#   quorate          the command with its unit file, tab completion and manual pages
#   python3-quorate  the Python package, if it is built; it has the library inside
#   quorate-doc      the manual and the examples
# and where Apache's C library for ZooKeeper is installed, apart from the others, so that nobody else needs that:
#   libquorate-ensemble0, libquorate-ensemble-dev      libquorate_ensemble.so.0, and what programs are built with
set(folder ${PROJECT_BINARY_DIR}/packages)
set(libdir lib/${CMAKE_LIBRARY_ARCHITECTURE})
set(QUORATE_PACKAGE_CONTACT "The Quorate maintainers <quorate@example.org>" CACHE STRING
    "Who answers for the packages: name and address")

include(${PROJECT_SOURCE_DIR}/src/shared.cmake)
set(libraries quorate_shared quorate_observe_shared)
set(ensemble)
if(TARGET quorate_ensemble)
  set(ensemble quorate_ensemble_shared)
endif()
quorate_shared_libraries(${libraries} ${ensemble})
# The folder is one that the system looks through by itself.
set_target_properties(${libraries} ${ensemble} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${folder} INSTALL_RPATH "")
quorate_describe_libraries(${folder} shared ${libdir} /usr)

install(TARGETS ${libraries} EXPORT quoratePackageTargets
        LIBRARY DESTINATION ${libdir} COMPONENT library NAMELINK_COMPONENT development EXCLUDE_FROM_ALL)
install(EXPORT quoratePackageTargets NAMESPACE quorate:: FILE quorateTargets.cmake DESTINATION ${libdir}/cmake/quorate
        COMPONENT development EXCLUDE_FROM_ALL)
install(FILES ${folder}/quorateConfig.cmake ${folder}/quorateConfigVersion.cmake DESTINATION ${libdir}/cmake/quorate
        COMPONENT development EXCLUDE_FROM_ALL)
install(FILES ${folder}/quorate.pc ${folder}/quorate-observe.pc DESTINATION ${libdir}/pkgconfig
        COMPONENT development EXCLUDE_FROM_ALL)
if(ensemble)
  install(TARGETS ${ensemble} EXPORT quorateEnsemblePackageTargets
          LIBRARY DESTINATION ${libdir} COMPONENT ensemble NAMELINK_COMPONENT ensemble_development EXCLUDE_FROM_ALL)
  install(EXPORT quorateEnsemblePackageTargets NAMESPACE quorate:: FILE quorateEnsembleTargets.cmake
          DESTINATION ${libdir}/cmake/quorate COMPONENT ensemble_development EXCLUDE_FROM_ALL)
  install(FILES ${folder}/quorate-ensemble.pc DESTINATION ${libdir}/pkgconfig
          COMPONENT ensemble_development EXCLUDE_FROM_ALL)
endif()

# What each package says of itself under /usr/share/doc.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/CHANGELOG.md)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(${PROJECT_SOURCE_DIR}/packaging/changelog.Debian.in ${folder}/changelog.Debian @ONLY)
configure_file(${PROJECT_SOURCE_DIR}/CHANGELOG.md ${folder}/changelog COPYONLY)
foreach(text IN ITEMS changelog changelog.Debian)
  execute_process(COMMAND gzip -9nc ${folder}/${text} OUTPUT_FILE ${folder}/${text}.gz COMMAND_ERROR_IS_FATAL ANY)
endforeach()

set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_CONTACT ${QUORATE_PACKAGE_CONTACT})
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE
                                                WORLD_READ WORLD_EXECUTE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SOURCE quorate)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${folder})
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

# quorate_package(COMPONENT NAME SECTION SUMMARY WHAT)
set(library_package libquorate${PROJECT_VERSION_MAJOR})
macro(quorate_package component name section summary what)
  list(APPEND CPACK_COMPONENTS_ALL ${component})
  string(TOUPPER ${component} prefix)
  set(CPACK_DEBIAN_${prefix}_PACKAGE_NAME ${name})
  set(CPACK_DEBIAN_${prefix}_PACKAGE_SECTION ${section})
  set(CPACK_DEBIAN_${prefix}_DESCRIPTION "${summary}
Quorate puts a quorum inside real-time components: they join named groups,
elect a leader, vote, keep named data and act at one moment.

${what}")
  install(FILES ${PROJECT_SOURCE_DIR}/packaging/copyright ${folder}/changelog.gz ${folder}/changelog.Debian.gz
          DESTINATION share/doc/${name} COMPONENT ${component} EXCLUDE_FROM_ALL)
endmacro()
set(CPACK_COMPONENTS_ALL "")
quorate_package(library ${library_package} libs "groups of real-time components that decide together"
                "This package has the shared libraries.")
quorate_package(development libquorate-dev libdevel "groups of real-time components that decide together (headers)"
                "This package has what programs are built with.")
quorate_package(command quorate net "groups of real-time components that decide together (command)"
                "This package has the command quorate, which takes part in a group from a\nshell or as a service, and looks into running ones.")
set(same_version "(= ${PROJECT_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE})")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "${library_package} ${same_version}, libcapnp-dev")
if(ensemble)
  set(ensemble_package libquorate-ensemble${PROJECT_VERSION_MAJOR})
  quorate_package(ensemble ${ensemble_package} libs "Quorate's named data and locks on a ZooKeeper ensemble"
                  "This package has the shared library.")
  quorate_package(ensemble_development libquorate-ensemble-dev libdevel
                  "Quorate's named data and locks on a ZooKeeper ensemble (development)"
                  "This package has what programs are built with.")
  set(CPACK_DEBIAN_ENSEMBLE_PACKAGE_DEPENDS "${library_package} ${same_version}")
  set(CPACK_DEBIAN_ENSEMBLE_DEVELOPMENT_PACKAGE_DEPENDS
      "${ensemble_package} ${same_version}, libquorate-dev ${same_version}")
endif()
quorate_package(manual quorate-doc doc "groups of real-time components that decide together (manual)"
                "This package has the manual and the examples, in /usr/share/doc/quorate.")
set(CPACK_DEBIAN_MANUAL_PACKAGE_ARCHITECTURE all)
# As they stand in the sources, so that the links between them hold.
install(FILES ${PROJECT_SOURCE_DIR}/README.md DESTINATION share/doc/quorate COMPONENT manual EXCLUDE_FROM_ALL)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs ${PROJECT_SOURCE_DIR}/examples DESTINATION share/doc/quorate
        COMPONENT manual EXCLUDE_FROM_ALL PATTERN __pycache__ EXCLUDE
        PATTERN *.sh PERMISSIONS OWNER_WRITE OWNER_READ OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SUGGESTS quorate-doc)
if(TARGET quorate_python)
  quorate_package(python python3-quorate python "groups of real-time components that decide together (Python)"
                  "This package has the Python module, with the calls of RIAPS's groups and of\nnetworkzero, and a driver for tooz.")
  quorate_install_python(lib/python3/dist-packages COMPONENT python EXCLUDE_FROM_ALL)
  math(EXPR next "${Python3_VERSION_MINOR} + 1")
  set(CPACK_DEBIAN_PYTHON_PACKAGE_DEPENDS "python3 (>= 3.${Python3_VERSION_MINOR}~), python3 (<< 3.${next})")
  set(CPACK_DEBIAN_PYTHON_PACKAGE_SUGGESTS "python3-tooz, quorate, quorate-doc")
  set(CPACK_DEBIAN_PYTHON_PACKAGE_CONTROL_EXTRA ${PROJECT_SOURCE_DIR}/packaging/python/postinst
                                                ${PROJECT_SOURCE_DIR}/packaging/python/prerm)
endif()
# The system's list of libraries is renewed by a trigger. Where scripts of these names are
# asked for, CPack writes none of its own that do it; it warns that these are missing.
file(WRITE ${folder}/triggers "activate-noawait ldconfig\n")
foreach(prefix IN ITEMS LIBRARY ENSEMBLE)
  set(CPACK_DEBIAN_${prefix}_PACKAGE_CONTROL_EXTRA ${folder}/triggers ${folder}/none/postinst ${folder}/none/postrm)
endforeach()
set(CPACK_DEBIAN_COMMAND_PACKAGE_SUGGESTS "bash-completion, quorate-doc")
if(QUORATE_ARCHITECTURE)
  # dpkg-shlibdeps reads the target's libraries. Which packages have them, it finds in the sysroot's folder DEBIAN.
  set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE ${QUORATE_ARCHITECTURE})
  list(APPEND CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${CMAKE_SYSROOT}/usr/${libdir})
  set(CPACK_PROJECT_CONFIG_FILE ${folder}/target.cmake)
  file(WRITE ${CPACK_PROJECT_CONFIG_FILE} "set(ENV{DEB_HOST_ARCH} ${QUORATE_ARCHITECTURE})\n")
endif()
include(CPack)

add_custom_target(packages COMMAND ${CMAKE_CPACK_COMMAND} -G DEB WORKING_DIRECTORY ${PROJECT_BINARY_DIR}
                  COMMENT "Packing what was built" VERBATIM)
# Who has built what is installed, as script/demo does, can pack it: these are only linked.
add_dependencies(quorate_to_install ${libraries} ${ensemble})
add_dependencies(packages quorate_to_install)
