# cpack -G DEB: what cmake --install installs, with the scenarios, as a Debian
# package that depends on the libraries the program was linked with.
install(DIRECTORY scenarios DESTINATION ${CMAKE_INSTALL_DATADIR}/caps)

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
# No library asks for it, but without it LibTorch takes a slow one.
set(CPACK_DEBIAN_PACKAGE_DEPENDS libopenblas0-pthread)
string(APPEND CPACK_DEBIAN_PACKAGE_DEPENDS ", gnuplot-nox")
# The data of the first scenario, and pictures of reports.
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS
  "dataset-fashion-mnist, librsvg2-bin")
include(CPack)
