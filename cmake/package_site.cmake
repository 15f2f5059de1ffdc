# Adds the manual's site to quorate-doc, after the API reference. Only script/packages requests it, so that the tests of the
# packages need neither MkDocs nor its time.
if("$ENV{QUORATE_PACKAGE_SITE}")
  set(site "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/doc/quorate/html")
  execute_process(COMMAND "${CMAKE_CURRENT_LIST_DIR}/../script/manual" "${site}" OUTPUT_QUIET RESULT_VARIABLE failed)
  if(failed)  # for example with another release's MkDocs, which must not prevent the other packages
    file(REMOVE_RECURSE "${site}")
    message(WARNING "quorate-doc will lack the manual's site, because script/manual failed")
  else()
    file(CREATE_LINK ../api "${site}/api" SYMBOLIC)
  endif()
endif()
