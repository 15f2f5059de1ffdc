# The definitions of check_invariants(), in one library per module. Only tests link them, so a call from src fails to link.
foreach(module channel storage group)
  add_library(invariants_${module} STATIC EXCLUDE_FROM_ALL ${module}.cpp)
  target_link_libraries(invariants_${module} PUBLIC quorate_${module} PRIVATE quorate_flags)
endforeach()
