# Turns a scenario into a plan and runs it on either clock.
caps_sources(engine GROUP planning
  planning/accountant.cpp
  planning/built_in_components.cpp
  planning/client_data.cpp
  planning/communication_setup.cpp
  planning/compression_checks.cpp
  planning/compute_plan.cpp
  planning/data_loading.cpp
  planning/data_metadata.cpp
  planning/intervals.cpp
  planning/key_checks.cpp
  planning/loaded_task.cpp
  planning/membership_plan.cpp
  planning/metric_probe.cpp
  planning/network_matrix.cpp
  planning/network_plan.cpp
  planning/node_data.cpp
  planning/optimizer_plan.cpp
  planning/paper_traffic.cpp
  planning/plan.cpp
  planning/privacy_ledgers.cpp
  planning/privacy_plan.cpp
  planning/program_plan.cpp
  planning/result_plan.cpp
  planning/ring_plan.cpp
  planning/run_facts.cpp
  planning/run_length.cpp
  planning/run_outline.cpp
  planning/scenario_change.cpp
  planning/step_probe.cpp
  planning/target_plan.cpp
  planning/target_timeout.cpp)

caps_sources(engine GROUP execution
  execution/real_compute.cpp
  execution/real_process.cpp
  execution/real_run.cpp
  execution/resumed_run.cpp
  execution/run_actors.cpp
  execution/stall_notice.cpp
  execution/virtual_compute.cpp
  execution/virtual_run.cpp
  snapshots/distributed_snapshot.cpp
  snapshots/observation_log.cpp
  snapshots/run_archive.cpp
  snapshots/sim_snapshotter.cpp
  snapshots/snapshot_assembler.cpp)
