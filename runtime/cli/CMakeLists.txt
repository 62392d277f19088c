# Command-line parsing and dispatch.
caps_library(cli OPTIMIZE -Og PRECOMPILE
  LINK caps::experiments CLI11::CLI11)

caps_sources(cli GROUP cli
  cluster_commands.cpp
  command_line.cpp
  command_reference.cpp
  completion.cpp
  experiment_commands.cpp
  manual_page.cpp
  recording_commands.cpp
  reference_commands.cpp
  result_commands.cpp
  run_commands.cpp
  shared_flags.cpp)
