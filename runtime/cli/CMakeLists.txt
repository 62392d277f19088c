# Command-line parsing and dispatch.
caps_library(cli OPTIMIZE -Og
  LINK caps::experiments CLI11::CLI11)

caps_sources(cli GROUP cli
  calibrate_command.cpp
  calibrated_plan.cpp
  chaos_command.cpp
  check_command.cpp
  cluster_command.cpp
  command_reference.cpp
  common_options.cpp
  compare_command.cpp
  completion.cpp
  document_command.cpp
  evaluate_command.cpp
  fork_command.cpp
  job_command.cpp
  json_output.cpp
  kernel_selection.cpp
  landscape_command.cpp
  manual_page.cpp
  optional_outputs.cpp
  options.cpp
  plugin_options.cpp
  race_command.cpp
  recording_commands.cpp
  recording_options.cpp
  replay_command.cpp
  report_command.cpp
  reported_run.cpp
  resume_command.cpp
  run_command.cpp
  run_scenario.cpp
  shard_merging.cpp
  standby.cpp
  study_charts.cpp
  study_command.cpp
  study_executor.cpp
  study_page.cpp
  study_run.cpp
  study_tables.cpp
  successive_halving.cpp
  test_protocol_command.cpp
  topology_command.cpp
  view_command.cpp)
