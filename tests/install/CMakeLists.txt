# Builds external programs against an installation. Sanitizer builds skip this, because those programs lack the flags.
if(NOT QUORATE_SANITIZE)
  add_test(NAME install.find_package
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_and_use.sh ${PROJECT_BINARY_DIR})
  add_test(NAME install.shared_library
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shared_library.sh ${PROJECT_SOURCE_DIR})
  set_property(TEST install.find_package APPEND PROPERTY ENVIRONMENT QUORATE_BUILD_C=$<BOOL:${QUORATE_BUILD_C}>)
  set_tests_properties(install.find_package PROPERTIES LABELS install.slow TIMEOUT 900)
  add_test(NAME install.subproject COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/subproject.sh plan ${CMAKE_CURRENT_BINARY_DIR}/subproject)
  add_test(NAME install.requirements COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/requirements.sh $<TARGET_FILE:quorate_cli>)
  set_tests_properties(install.subproject install.requirements PROPERTIES LABELS install TIMEOUT 300 PROCESSORS 3
                       ENVIRONMENT CXX=${CMAKE_CXX_COMPILER} SKIP_RETURN_CODE 77)
  add_test(NAME install.directories COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_dirs.sh)
  set_tests_properties(install.directories PROPERTIES LABELS install TIMEOUT 300 ENVIRONMENT CXX=${CMAKE_CXX_COMPILER})
  add_test(NAME install.bootstrap COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bootstrap.sh)
  set_tests_properties(install.bootstrap PROPERTIES LABELS install TIMEOUT 120)
  add_test(NAME install.permitted_calls
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/permitted_calls.sh $<TARGET_FILE:quorate_cli>
                   ${PROJECT_SOURCE_DIR}/packaging/quorate@.service)
  set_tests_properties(install.permitted_calls PROPERTIES LABELS install TIMEOUT 120 SKIP_RETURN_CODE 77)
  add_test(NAME install.alert_rules COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/alert_rules.sh)
  add_test(NAME install.alert_metrics
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/alert_metrics.py $<TARGET_FILE:quorate_cli> ${PROJECT_SOURCE_DIR})
  set_tests_properties(install.alert_rules install.alert_metrics PROPERTIES LABELS install TIMEOUT 120 SKIP_RETURN_CODE 77)
  if(TARGET packages)
    add_test(NAME install.packages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages.sh ${PROJECT_BINARY_DIR})
    set_property(TEST install.packages APPEND PROPERTY ENVIRONMENT QUORATE_BUILD_C=$<BOOL:${QUORATE_BUILD_C}>)
    set_tests_properties(install.packages PROPERTIES LABELS install.slow TIMEOUT 900 SKIP_RETURN_CODE 77)
  endif()
  if(TARGET quorate_python)
    add_test(NAME install.pip
             COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pip.sh ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
    # It runs CMake in the shared build folder, so it must run alone.
    set_tests_properties(install.pip PROPERTIES LABELS install.slow TIMEOUT 900 RUN_SERIAL ON)
  endif()
  # Builds the whole library once more.
  set_tests_properties(install.shared_library PROPERTIES LABELS install.slow TIMEOUT 900)
endif()
