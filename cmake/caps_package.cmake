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
# For the example scenarios, and for reports, figures and studies.
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "dataset-fashion-mnist, fortunes, \
python3-jinja2, python3-matplotlib, python3-optuna, python3-pandas")
include(CPack)
