# The library's entry points: run, check, resume and fork.
caps_sources(runtime GROUP run
  execution.cpp
  fork_outcome.cpp
  fork_run.cpp
  reported_run.cpp
  resume_run.cpp
  run_conclusion.cpp
  run_options.cpp
  launch_program.cpp
  run_scenario.cpp
  part_merging.cpp
  validate_scenario.cpp
  resource_estimate.cpp
  elected_run.cpp
  term_directory.cpp)
