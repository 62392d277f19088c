# Turns a scenario into a plan and runs it on either clock.
caps_library(engine OPTIMIZE -O1
  LINK caps::os caps::scenario)

caps_sources(engine GROUP engine
  cluster.cpp
  communication_setup.cpp
  data_metadata.cpp
  devices.cpp
  distributed_snapshot.cpp
  intervals.cpp
  key_checks.cpp
  metric_probe.cpp
  membership_plan.cpp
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
  stall_notice.cpp
  start_weights.cpp
  virtual_compute.cpp
  virtual_run.cpp)
