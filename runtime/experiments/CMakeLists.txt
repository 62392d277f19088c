# Tools that build on runs: comparisons, calibration, analyses, chaos tests, the
# protocol conformance suite and dataset downloads.
caps_sources(runtime GROUP experiments
  calibration/calibrate_run.cpp
  calibration/calibration.cpp
  calibration/compute_fit.cpp
  calibration/host_cost_fit.cpp
  calibration/measured_rounds.cpp
  calibration/recorded_traffic.cpp
  chaos/chaos.cpp
  chaos/fault_sampler.cpp
  chaos/invariant_checks.cpp
  conformance/conformance.cpp
  conformance/fingerprint.cpp
  conformance/isolated_run.cpp
  conformance/least_squares_problem.cpp
  conformance/option_checks.cpp
  conformance/replay_mismatch.cpp
  scaffold/copy_examples.cpp
  scaffold/new_protocol.cpp
  scaffold/templates.cpp
  download/download_dataset.cpp
  calibration/nelder_mead.cpp
  calibration/network_fit.cpp
  calibration/traffic_replay.cpp)

caps_sources(runtime GROUP analysis
  analysis/compare_topologies.cpp
  analysis/evaluate_checkpoints.cpp
  analysis/fork_process.cpp
  analysis/recording_tools.cpp
  analysis/replay_branches.cpp
  analysis/replay_channel.cpp
  conformance/test_protocol.cpp
  study/run_trial.cpp
  study/study_queries.cpp
  study/trial_metric_observer.cpp)
