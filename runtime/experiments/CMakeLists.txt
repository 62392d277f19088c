# Running a scenario with all its outputs, and the tools built on that: studies,
# calibration, analyses, chaos tests, the protocol conformance suite and
# dataset downloads.
caps_library(experiments OPTIMIZE -Og
  LINK caps::reporting)

caps_sources(experiments GROUP calibration
  calibration/calibrate_run.cpp
  calibration/calibrated_plan.cpp
  calibration/calibration.cpp
  calibration/compute_fit.cpp
  calibration/recorded_traffic.cpp
  calibration/run_timings.cpp)

caps_sources(experiments GROUP network_fit
  calibration/nelder_mead.cpp
  calibration/network_fit.cpp
  calibration/traffic_replay.cpp)

caps_sources(experiments GROUP experiments
  chaos/chaos.cpp
  chaos/fault_sampler.cpp
  chaos/invariant_checks.cpp
  conformance/conformance.cpp
  conformance/fingerprint.cpp
  conformance/isolated_run.cpp
  conformance/least_squares_problem.cpp
  conformance/option_checks.cpp
  study/cell_name.cpp
  study/early_stopping.cpp
  study/trial_metric_observer.cpp
  study/search_space.cpp
  study/study.cpp
  study/trials.cpp)

caps_sources(experiments GROUP scaffold
  scaffold/copy_examples.cpp
  scaffold/new_protocol.cpp
  scaffold/templates.cpp)

caps_sources(experiments GROUP download
  download/download_dataset.cpp
  download/fetch_url.cpp)
target_link_libraries(caps_experiments PRIVATE CURL::libcurl)

caps_sources(experiments GROUP estimate
  runner/resource_estimate.cpp
  runner/step_probe.cpp)

caps_sources(experiments GROUP failover
  runner/elected_run.cpp
  runner/term_directory.cpp)

caps_sources(experiments GROUP runner
  analysis/analyze_races.cpp
  analysis/compare_topologies.cpp
  analysis/evaluate_checkpoints.cpp
  analysis/recording_tools.cpp
  chaos/run_chaos.cpp
  conformance/test_protocol.cpp
  runner/fork_run.cpp
  runner/optional_outputs.cpp
  runner/reported_run.cpp
  runner/resume_run.cpp
  runner/run_options.cpp
  runner/run_scenario.cpp
  runner/shard_merging.cpp
  runner/execution.cpp
  runner/validate_scenario.cpp
  study/compare_scenarios.cpp
  study/run_study.cpp
  study/study_charts.cpp
  study/study_executor.cpp
  study/study_objective.cpp
  study/study_page.cpp
  study/study_run.cpp
  study/study_tables.cpp
  study/successive_halving.cpp)
