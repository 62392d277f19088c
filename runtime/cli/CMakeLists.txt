# Command-line parsing and dispatch.
caps_library(cli OPTIMIZE -Og
  LINK caps::experiments CLI11::CLI11)

caps_sources(cli GROUP cli
  calibrate_command.cpp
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
  landscape_command.cpp
  manual_page.cpp
  options.cpp
  plugin_options.cpp
  race_command.cpp
  recording_commands.cpp
  recording_options.cpp
  replay_command.cpp
  report_command.cpp
  resume_command.cpp
  run_command.cpp
  run_scenario.cpp
  study_command.cpp
  study_executor.cpp
  test_protocol_command.cpp
  topology_command.cpp
  view_command.cpp)
