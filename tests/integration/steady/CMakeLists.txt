# Counts the worker's allocations in the steady state. Sanitizer builds skip this, because they replace operator new.
if(NOT QUORATE_SANITIZE)
  quorate_test(integration_steady SOURCES allocations.cpp still_group.cpp steady_test.cpp
               LINK quorate_group own_network LABELS integration)
  # If g++ sees the replacement operator new in the same unit, it wrongly warns about the matching deallocation.
  set_target_properties(integration_steady PROPERTIES UNITY_BUILD OFF)

  # The same for the component's thread, at the level of malloc and pthread_mutex_lock.
  quorate_test(integration_component_thread SOURCES thread_calls.cpp component_thread_test.cpp
               LINK quorate::quorate own_network ${CMAKE_DL_LIBS} LABELS integration)
  set_target_properties(integration_component_thread PROPERTIES UNITY_BUILD OFF ENABLE_EXPORTS ON)

  # Counts the allocations and string comparisons of lookups. The linker can redirect only the calls of static libraries.
  if(NOT BUILD_SHARED_LIBS)
    quorate_test(integration_lookups SOURCES allocations.cpp lookups_test.cpp LINK quorate_c quorate::testing LABELS api)
    set_target_properties(integration_lookups PROPERTIES UNITY_BUILD OFF)
    target_link_options(integration_lookups PRIVATE LINKER:--wrap=memcmp,--wrap=bcmp)
  endif()
endif()
