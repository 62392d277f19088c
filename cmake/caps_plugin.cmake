# Functions for building plugins, both in this tree and against an installation.

# caps_plugin_target(INCLUDE folder VERSION version)
#
# Defines caps::plugin: the headers in `folder` and the shared libraries that
# the program also links. Project libraries are not linked, because a plugin
# resolves their symbols against the program.
function(caps_plugin_target)
  cmake_parse_arguments(ARG "" "INCLUDE;VERSION" "" ${ARGN})
  add_library(caps_plugin INTERFACE)
  add_library(caps::plugin ALIAS caps_plugin)
  target_compile_features(caps_plugin INTERFACE cxx_std_23)
  target_compile_definitions(caps_plugin INTERFACE CAPS_VERSION="${ARG_VERSION}")
  # As in the program: CAF fails an assertion of libstdc++.
  target_compile_definitions(caps_plugin INTERFACE _GLIBCXX_NO_ASSERTIONS)
  # As in the program: results must not depend on the instruction set.
  target_compile_options(caps_plugin INTERFACE -ffp-contract=off)
  target_include_directories(caps_plugin INTERFACE "${ARG_INCLUDE}")
  target_link_libraries(caps_plugin INTERFACE CAF::core caps::torch fmt::fmt)
endfunction()

# caps_add_plugin(name source.cpp...): builds name.so, which caps_runtime loads.
function(caps_add_plugin name)
  add_library(${name} MODULE ${ARGN})
  target_link_libraries(${name} PRIVATE caps::plugin)
  set_target_properties(${name} PROPERTIES PREFIX "" CXX_EXTENSIONS OFF
    CXX_SCAN_FOR_MODULES OFF)
endfunction()
