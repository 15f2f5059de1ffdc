# The live page of `quorate page` and `quorate demo --page` (docs/how-to/page.md). The files in web/ are embedded in the
# executable.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/page_command\\.cpp$")
file(GLOB web CONFIGURE_DEPENDS web/*)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/files.cpp)
add_custom_command(OUTPUT ${embedded}
                   COMMAND ${CMAKE_COMMAND} -DOUTPUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
                   DEPENDS ${web} embed.cmake VERBATIM)
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_library(quorate_live_page STATIC ${sources} ${embedded})
target_link_libraries(quorate_live_page PUBLIC quorate_reading quorate::observe PRIVATE quorate_http quorate_flags)
