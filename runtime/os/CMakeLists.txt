# Signals, resource limits, subprocesses, and all calls that only Linux has.
caps_sources(engine GROUP os
  cpu_kernels.cpp
  crash_handler.cpp
  directory_lock.cpp
  failure_detector.cpp
  fd_passing.cpp
  file_descriptors.cpp
  heartbeat.cpp
  idle_timeout.cpp
  interrupt.cpp
  jobs.cpp
  json_output.cpp
  limits.cpp
  memory_meter.cpp
  pipe_cache.cpp
  python_command.cpp
  python_fork_server.cpp
  scratch_directory.cpp
  setup_phase.cpp
  shutdown_watchdog.cpp
  spill_file.cpp
  standard_streams.cpp
  subprocess.cpp
  suspend_forwarder.cpp
  tcp_status.cpp
  this_process.cpp
  version.cpp)
