# Installs the program, its Python package, the example scenarios, the man page,
# shell completions, the plugin headers and a CMake package for
# find_package(caps). No libraries are installed: plugins resolve their symbols
# against the program.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(caps_headers ${CMAKE_INSTALL_INCLUDEDIR}/caps)
set(caps_package lib/cmake/caps)

# This component is the part that goes into the wheel.
install(TARGETS caps_runtime_program COMPONENT runtime)
install(DIRECTORY scenarios DESTINATION ${CMAKE_INSTALL_DATADIR}/caps
  COMPONENT runtime PATTERN runs EXCLUDE PATTERN __pycache__ EXCLUDE)

# For reports, figures and studies. The wheel has the package in its usual place.
install(DIRECTORY runtime/python/caps_runtime
  DESTINATION ${CMAKE_INSTALL_DATADIR}/caps/runtime/python PATTERN __pycache__ EXCLUDE)
# The link to the default interpreter; see caps_dependencies.cmake.
install(FILES ${PROJECT_BINARY_DIR}/interpreter DESTINATION ${CMAKE_INSTALL_DATADIR}/caps)

# The program generates these files, so they always match its options.
foreach(what IN ITEMS man bash zsh)
  install(CODE "execute_process(
    COMMAND \"$<TARGET_FILE:caps_runtime_program>\" document ${what}
    OUTPUT_FILE \"${PROJECT_BINARY_DIR}/document.${what}\"
    COMMAND_ERROR_IS_FATAL ANY)")
endforeach()
install(FILES ${PROJECT_BINARY_DIR}/document.man
  DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 RENAME caps_runtime.1)
install(FILES ${PROJECT_BINARY_DIR}/document.bash
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
  RENAME caps_runtime)
install(FILES ${PROJECT_BINARY_DIR}/document.zsh
  DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions
  RENAME _caps_runtime)

install(CODE "
  include(\"${CMAKE_CURRENT_LIST_DIR}/caps_plugin_headers.cmake\")
  caps_install_plugin_headers(\"${PROJECT_SOURCE_DIR}\" \"${caps_headers}\")"
  COMPONENT runtime)

configure_package_config_file(cmake/caps-config.cmake.in caps-config.cmake
  INSTALL_DESTINATION ${caps_package} PATH_VARS caps_headers)
write_basic_package_version_file(caps-config-version.cmake
  COMPATIBILITY ExactVersion)
install(FILES
  ${CMAKE_CURRENT_BINARY_DIR}/caps-config.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/caps-config-version.cmake
  cmake/FindCAF.cmake
  cmake/caps_plugin.cmake
  cmake/caps_torch.cmake
  cmake/find_torch.py
  DESTINATION ${caps_package} COMPONENT runtime)
file(CONFIGURE OUTPUT caps_build.cmake @ONLY CONTENT [[
set(CAPS_PYTHON "@CAPS_PYTHON@")
set(CAPS_TOOLCHAIN "@CAPS_TOOLCHAIN@")
]])
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/caps_build.cmake DESTINATION ${caps_package})
