# ZooKeeper's own clients against what serves them, from a registry in memory or from a group.
add_library(zookeeper_memory_store STATIC ${PROJECT_SOURCE_DIR}/tests/unit/zookeeper/memory_store.cpp)
target_include_directories(zookeeper_memory_store PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(zookeeper_memory_store PUBLIC quorate_zookeeper PRIVATE test_flags)

add_executable(zookeeper_memory_server memory_server.cpp)
target_link_libraries(zookeeper_memory_server PRIVATE zookeeper_memory_store quorate_flags)

# Apache's C library, where it is installed.
find_library(ZOOKEEPER_C_LIBRARY zookeeper_mt)
if(ZOOKEEPER_C_LIBRARY)
  add_executable(zookeeper_c_client c_client.cpp)
  target_compile_definitions(zookeeper_c_client PRIVATE THREADED)
  target_link_libraries(zookeeper_c_client PRIVATE ${ZOOKEEPER_C_LIBRARY} test_flags)
endif()

# Debian's Python, for which its packages are. What isn't there is told by the test that needs it, and skips it.
find_program(SYSTEM_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH)
function(zookeeper_test name)
  if(NOT SYSTEM_PYTHON)
    return()
  endif()
  add_test(NAME ZooKeeper.${name} COMMAND ${SYSTEM_PYTHON} ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ZooKeeper.${name} PROPERTIES
    TIMEOUT 600 LABELS zookeeper SKIP_RETURN_CODE 77
    ENVIRONMENT "LSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/leaks.txt:print_suppressions=0;PYTHONDONTWRITEBYTECODE=1;QUORATE=$<TARGET_FILE:quorate_cli>;ZOOKEEPER_MEMORY_SERVER=$<TARGET_FILE:zookeeper_memory_server>")
endfunction()
zookeeper_test(answers_as_apaches_server_does differential.py 1 2000)
zookeeper_test(replaces_a_killed_leader_unnoticed failover.py 3)
foreach(story grows_and_shrinks_by_its_files is_changed_by_reconfig tells_of_new_servers_that_came_too_early
              obeys_a_file_or_names_the_line)
  zookeeper_test(${story} changing_ensembles.py ${story})
endforeach()
zookeeper_test(answers_every_request every_request.py)
zookeeper_test(tells_probes_collectors_and_systemd operation.py)
zookeeper_test(fails_logins_by_sasl sasl.py)
zookeeper_test(serves_clients_over_tls tls.py)
zookeeper_test(serves_ten_thousand_clients crowd.py)
zookeeper_test(serves_kazoo kazoo_suite.py)
# It takes longest of all: the others run beside it if it begins first.
if(SYSTEM_PYTHON)
  set_tests_properties(ZooKeeper.serves_kazoo PROPERTIES COST 1000)
endif()
zookeeper_test(serves_tooz tooz_suite.py)
zookeeper_test(serves_curator run_client.py curator CuratorRecipes.java)
zookeeper_test(takes_turns_with_kazoo one_lock.py kazoo)
zookeeper_test(takes_turns_with_curator one_lock.py curator CuratorLock.java)
if(TARGET zookeeper_c_client)
  zookeeper_test(serves_apaches_c_library run_client.py c $<TARGET_FILE:zookeeper_c_client>)
endif()
if(TARGET integration_ensemble)
  zookeeper_test(keeps_the_registry_on_apaches_server run_registry_tests.py apache $<TARGET_FILE:integration_ensemble>)
  zookeeper_test(keeps_the_registry_on_quorate_serve run_registry_tests.py serve $<TARGET_FILE:integration_ensemble>)
endif()
