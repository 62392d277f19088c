# Turns a scenario into a plan and runs it on either clock.
caps_library(engine OPTIMIZE -O1 PRECOMPILE
  LINK caps::bridge)

caps_sources(engine GROUP engine
  built_in_components.cpp
  client_data.cpp
  compute_plan.cpp
  data_loading.cpp
  cluster.cpp
  communication_setup.cpp
  data_metadata.cpp
  distributed_snapshot.cpp
  intervals.cpp
  key_checks.cpp
  loaded_task.cpp
  membership_plan.cpp
  optimizer_plan.cpp
  metric_probe.cpp
  node_data.cpp
  network_matrix.cpp
  observation_log.cpp
  parameter_shards.cpp
  plan.cpp
  program_plan.cpp
  real_compute.cpp
  real_process.cpp
  real_run.cpp
  result_plan.cpp
  resumed_run.cpp
  run_archive.cpp
  scenario_change.cpp
  sim_snapshotter.cpp
  snapshot_assembler.cpp
  stall_notice.cpp
  step_probe.cpp
  virtual_compute.cpp
  virtual_run.cpp
  accountant.cpp
  privacy_ledgers.cpp
  privacy_plan.cpp
  network_plan.cpp
  ring_plan.cpp
  target_plan.cpp
  target_timeout.cpp)
