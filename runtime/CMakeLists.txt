# One library per module. A module depends only on those listed before it.
set(modules os scenario bridge engine recording cluster reporting run
  experiments cli)
foreach(module IN LISTS modules)
  add_subdirectory(${module})
endforeach()
add_library(caps::runtime ALIAS caps_cli)

# Plugins resolve their symbols against the program, so it exports every
# function of the libraries whose headers are installed.
add_executable(caps_runtime_program cli/main.cpp)
set_target_properties(caps_runtime_program PROPERTIES
  OUTPUT_NAME caps_runtime
  ENABLE_EXPORTS ON
  LINK_LIBRARY_OVERRIDE
    "WHOLE_ARCHIVE,caps_base,caps_messages,caps_models,caps_actors,caps_scenario"
  INSTALL_RPATH_USE_LINK_PATH ON)
caps_use_jemalloc(caps_runtime_program)
target_link_libraries(caps_runtime_program PRIVATE caps::runtime)
caps_optimize(caps_runtime_program -Og)

# The program in the build tree hands reports and studies to the package in the
# source tree.
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/python ${PROJECT_BINARY_DIR}/python
  SYMBOLIC)
