# Turns a scenario into a plan and runs it on either clock.
caps_library(engine OPTIMIZE -O1
  LINK caps::os caps::scenario)

caps_sources(engine GROUP engine
  client_data.cpp
  cluster.cpp
  communication_setup.cpp
  data_metadata.cpp
  devices.cpp
  distributed_snapshot.cpp
  intervals.cpp
  key_checks.cpp
  loaded_task.cpp
  membership_plan.cpp
  metric_probe.cpp
  node_data.cpp
  observation_log.cpp
  parameter_shards.cpp
  plan.cpp
  real_compute.cpp
  real_run.cpp
  resumed_run.cpp
  run_archive.cpp
  run_estimate.cpp
  scenario_change.cpp
  sim_snapshotter.cpp
  snapshot_share.cpp
  stall_notice.cpp
  virtual_compute.cpp
  virtual_run.cpp)

caps_sources(engine GROUP python
  python/python_task.cpp
  python/python_worker.cpp
  python/worker_channel.cpp
  python/worker_pool.cpp)

# The program embeds the worker's code, so the two always match and tasks run
# without the Python package.
set(package ${PROJECT_SOURCE_DIR}/runtime/python/caps_runtime)
set(embed ${PROJECT_SOURCE_DIR}/cmake/caps_embed_worker.cmake)
set(archive ${CMAKE_CURRENT_BINARY_DIR}/worker_archive.cpp)
set(worker_files
  __init__.py checkpoint.py data.py errors.py generators.py hidden_state.py
  inventory.py loading.py objective.py reproducibility.py slots.py tensors.py
  torchscript.py vectors.py wire.py worker.py)
list(TRANSFORM worker_files PREPEND _worker/)
list(APPEND worker_files task.py)
list(TRANSFORM worker_files PREPEND ${package}/ OUTPUT_VARIABLE worker_paths)
add_custom_command(OUTPUT ${archive}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${archive} "-DFILES=${worker_files}"
    -P ${embed}
  DEPENDS ${embed} ${worker_paths}
  WORKING_DIRECTORY ${package}
  VERBATIM)
target_sources(caps_engine PRIVATE ${archive})
set_source_files_properties(${archive} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
