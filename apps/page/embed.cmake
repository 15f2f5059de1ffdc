# Generates a C++ source that embeds the files in web/ verbatim (files.h). The build reruns it when a file changes.
#   cmake -DOUTPUT=FILE -P embed.cmake
file(GLOB names RELATIVE ${CMAKE_CURRENT_LIST_DIR}/web ${CMAKE_CURRENT_LIST_DIR}/web/*)
set(source "#include \"apps/page/files.h\"\n\nstd::span<const quorate::apps::page::File> quorate::apps::page::files() {\n")
string(APPEND source "static constexpr File all[] = {\n")
foreach(name IN LISTS names)
  file(READ ${CMAKE_CURRENT_LIST_DIR}/web/${name} text)
  string(APPEND source "{\"${name}\", R\"embedded(${text})embedded\"},\n")
endforeach()
file(WRITE ${OUTPUT} "${source}};\nreturn all;\n}\n")
