# A module depends only on those listed before it. Small modules share a library,
# because each library is a translation unit.
caps_library(engine OPTIMIZE -O1 PRECOMPILE # os, scenario, bridge and engine
  LINK caps::actors spdlog::spdlog tomlplusplus::tomlplusplus Threads::Threads)
target_compile_definitions(caps_engine PRIVATE CAPS_VERSION="${PROJECT_VERSION}")
caps_library(recording OPTIMIZE -O1 PRECOMPILE
  LINK caps::engine caps::edit caps::zstd SQLiteCpp SQLite3::SQLite3)
caps_library(cluster OPTIMIZE -Og PRECOMPILE
  LINK caps::recording CAF::io OpenSSL::SSL)
caps_library(reporting OPTIMIZE -Og PRECOMPILE
  LINK caps::cluster caps::prometheus-cpp-core)
caps_library(runtime OPTIMIZE -Og PRECOMPILE # run, experiments and cli
  LINK caps::reporting CLI11::CLI11 CURL::libcurl)
foreach(module os scenario bridge engine recording cluster reporting run experiments cli)
  add_subdirectory(${module})
endforeach()

# Plugins resolve their symbols against the program, so it exports every
# function of the libraries whose headers are installed.
add_executable(caps_runtime_program cli/main.cpp cli/torch_release.cpp)
set_target_properties(caps_runtime_program PROPERTIES
  OUTPUT_NAME caps_runtime
  ENABLE_EXPORTS ON
  LINK_LIBRARY_OVERRIDE
    "WHOLE_ARCHIVE,caps_base,caps_messages,caps_models,caps_actors,caps_engine"
  # CMake would omit a PyTorch within the build directory, and would pad the path
  # with an empty entry, which makes the loader search the working directory.
  INSTALL_RPATH "${CAPS_TORCH_LIBRARIES}"
  INSTALL_RPATH_USE_LINK_PATH ON
  BUILD_WITH_INSTALL_RPATH ON)
caps_use_jemalloc(caps_runtime_program)
target_link_libraries(caps_runtime_program PRIVATE caps::runtime)
caps_optimize(caps_runtime_program -Og)

# The program in the build tree hands reports and studies to the package in the
# source tree.
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/python ${PROJECT_BINARY_DIR}/python
  SYMBOLIC)
