# Adds the manual's site to quorate-doc, after the API reference. Only script/packages requests it, so that the tests of the
# packages need neither MkDocs nor its time.
set(folder "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/doc/quorate")
set(start README.md)
if("$ENV{QUORATE_PACKAGE_SITE}")
  set(site "${folder}/html")
  execute_process(COMMAND "${CMAKE_CURRENT_LIST_DIR}/../script/manual" "${site}" OUTPUT_QUIET RESULT_VARIABLE failed)
  if(failed)  # for example with another release's MkDocs, which must not prevent the other packages
    file(REMOVE_RECURSE "${site}")
    message(WARNING "quorate-doc will lack the manual's site, because script/manual failed")
  else()
    file(CREATE_LINK ../api "${site}/api" SYMBOLIC)
    set(start html/index.html)
  endif()
endif()
# The API reference links to ../index.html, which is this file if a browser has opened api/ instead of html/api/.
file(WRITE "${folder}/index.html"
     "<!DOCTYPE html>\n<title>Quorate</title>\n<meta http-equiv=\"refresh\" content=\"0; url=${start}\">\n")
file(CHMOD "${folder}/index.html" PERMISSIONS OWNER_WRITE OWNER_READ GROUP_READ WORLD_READ)
