# Command-line parsing and dispatch.
caps_sources(runtime GROUP cli
  cluster_commands.cpp
  command_line.cpp
  command_reference.cpp
  completion.cpp
  experiment_commands.cpp
  manual_page.cpp
  program.cpp
  recording_commands.cpp
  reference_commands.cpp
  result_commands.cpp
  run_commands.cpp
  shared_flags.cpp)
