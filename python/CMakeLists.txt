# Builds the Python package. BUILD/python has the installed layout, so PYTHONPATH=BUILD/python is enough to use it.
set(site ${PROJECT_BINARY_DIR}/python)
set(package ${site}/quorate)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)

file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/quorate/*.h)
file(GLOB generator CONFIGURE_DEPENDS generate/*.py by_hand/*.py)
add_custom_command(
  OUTPUT ${generated}/generated.cpp ${package}/__init__.py ${package}/__init__.pyi
  COMMAND Python3::Interpreter -B -m generate ${PROJECT_SOURCE_DIR}/include/quorate ${generated}
  COMMAND ${CMAKE_COMMAND} -E copy ${generated}/__init__.py ${generated}/__init__.pyi ${package}
  DEPENDS ${headers} ${generator}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMENT "Generating the Python package from the headers" VERBATIM)

file(GLOB_RECURSE modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} quorate/*.py quorate/*.pyi quorate/py.typed)
list(APPEND modules pytest_quorate.py)
foreach(module IN LISTS modules)
  add_custom_command(OUTPUT ${site}/${module} DEPENDS ${module} COMMENT ""
                     COMMAND ${CMAKE_COMMAND} -E copy ${CMAKE_CURRENT_SOURCE_DIR}/${module} ${site}/${module})
endforeach()
list(TRANSFORM modules PREPEND ${site}/)

# Package metadata. tooz finds its driver and pytest its plugin through the entry points, and pip reads the version.
set(described ${site}/quorate-${PROJECT_VERSION}.dist-info)
configure_file(METADATA.in ${described}/METADATA @ONLY)
file(CONFIGURE OUTPUT ${described}/entry_points.txt
     CONTENT "[tooz.backends]\nquorate = quorate.tooz:Driver\n\n[pytest11]\nquorate = pytest_quorate\n")

file(GLOB sources CONFIGURE_DEPENDS native/*.cpp)
Python3_add_library(quorate_python MODULE WITH_SOABI ${sources} ${generated}/generated.cpp ${modules})
set_target_properties(quorate_python PROPERTIES OUTPUT_NAME _native LIBRARY_OUTPUT_DIRECTORY ${package})
# The generated file is large and only forwards values, so it is compiled separately and with little optimization.
set_source_files_properties(${generated}/generated.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -O1)
target_include_directories(quorate_python PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_python PRIVATE quorate::observe quorate::testing pybind11::headers quorate_flags)
# Export only the module's entry point, because the process may also load another version of the library.
file(CONFIGURE OUTPUT ${generated}/exports.map CONTENT "{ global: PyInit__native; local: *; };\n")
target_link_options(quorate_python PRIVATE -Wl,--version-script=${generated}/exports.map)

# quorate_install_python(DESTINATION OPTION...) installs the package. The OPTIONs are passed to install().
function(quorate_install_python destination)
  install(TARGETS quorate_python LIBRARY DESTINATION ${destination}/quorate ${ARGN})
  # Do not install the whole build folder: it may contain stale copies of modules that were removed from the sources.
  set(site ${PROJECT_BINARY_DIR}/python)
  install(FILES ${site}/quorate/__init__.py ${site}/quorate/__init__.pyi DESTINATION ${destination}/quorate ${ARGN})
  install(FILES ${PROJECT_SOURCE_DIR}/python/pytest_quorate.py DESTINATION ${destination} ${ARGN})
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/python/quorate ${site}/quorate-${PROJECT_VERSION}.dist-info
          DESTINATION ${destination} ${ARGN} PATTERN __pycache__ EXCLUDE)
endfunction()
