# CPack looks for libraries by running `file` on every file of a package, which takes half a minute for the API reference.
# GENERATE_SHLIBS has no per-component form, so this script turns it off while CPack works on the manual.
set(CPACK_DEBIAN_MANUAL_PACKAGE_SHLIBDEPS OFF)
function(quorate_select_scan variable access component)
  string(COMPARE NOTEQUAL "${component}" manual scan)
  set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ${scan} PARENT_SCOPE)
endfunction()
variable_watch(CPACK_DEB_PACKAGE_COMPONENT quorate_select_scan)
