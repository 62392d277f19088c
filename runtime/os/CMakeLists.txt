# Signals, resource limits, subprocesses and the channel to Python workers.
caps_library(os OPTIMIZE -Og
  LINK caps::models CAF::core Boost::headers spdlog::spdlog
    tomlplusplus::tomlplusplus Threads::Threads)

caps_sources(os GROUP os
  cpu_kernels.cpp
  failure_detector.cpp
  heartbeat.cpp
  interrupt.cpp
  jobs.cpp
  limits.cpp
  memory_file.cpp
  memory_meter.cpp
  monotonic_clock_id.cpp
  pipe_cache.cpp
  scratch_directory.cpp
  setup_phase.cpp
  shutdown_watchdog.cpp
  socket_pair.cpp
  standard_streams.cpp
  subprocess.cpp
  suspend_forwarder.cpp
  version.cpp)

target_compile_definitions(caps_os PRIVATE CAPS_VERSION="${PROJECT_VERSION}")

caps_sources(os GROUP python
  python/worker_channel.cpp)

# The program embeds the worker's code, so the two always match and tasks and
# protocols run without the Python package.
set(package ${PROJECT_SOURCE_DIR}/runtime/python/caps_runtime)
set(embed ${PROJECT_SOURCE_DIR}/cmake/caps_embed_worker.cmake)
set(archive ${CMAKE_CURRENT_BINARY_DIR}/worker_archive.cpp)
set(worker_files
  __init__.py checkpoint.py data.py declarations.py errors.py generators.py
  hidden_state.py inventory.py loading.py node_link.py objective.py
  protocol_worker.py reproducibility.py roles.py slots.py tensors.py
  torchscript.py vectors.py wire.py worker.py)
list(TRANSFORM worker_files PREPEND _worker/)
list(APPEND worker_files nodes.py protocol.py task.py)
list(TRANSFORM worker_files PREPEND ${package}/ OUTPUT_VARIABLE worker_paths)
add_custom_command(OUTPUT ${archive}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${archive} "-DFILES=${worker_files}"
    -P ${embed}
  DEPENDS ${embed} ${worker_paths}
  WORKING_DIRECTORY ${package}
  VERBATIM)
target_sources(caps_os PRIVATE ${archive})
set_source_files_properties(${archive} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
