# cpack -G DEB builds a Debian package of the installed files, with dependencies
# derived from the linked libraries.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME caps-runtime)
set(CPACK_PACKAGE_CONTACT "CaPS runtime <caps-runtime@example.org>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "${PROJECT_DESCRIPTION}")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION science)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# Not linked directly, but LibTorch falls back to a slow BLAS without it.
set(CPACK_DEBIAN_PACKAGE_DEPENDS libopenblas0-pthread)
string(APPEND CPACK_DEBIAN_PACKAGE_DEPENDS ", gnuplot-nox")
# For the example scenarios and for figures in reports.
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS
  "dataset-fashion-mnist, fortunes, librsvg2-bin")
include(CPack)
