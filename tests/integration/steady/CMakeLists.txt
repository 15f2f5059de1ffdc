# What the loop allocates when all is calm. Sanitizers have an operator new of their own.
if(NOT QUORATE_SANITIZE)
  quorate_test(integration_steady SOURCES allocations.cpp still_group.cpp steady_test.cpp
               LINK quorate_group own_network LABELS integration)
  # With its operator new in sight, g++ takes what frees for a mistake.
  set_target_properties(integration_steady PROPERTIES UNITY_BUILD OFF)
endif()
