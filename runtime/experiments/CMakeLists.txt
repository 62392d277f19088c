# Studies, calibration, chaos tests and the protocol conformance suite.
caps_library(experiments OPTIMIZE -Og
  LINK caps::reporting)

caps_sources(experiments GROUP experiments
  calibration/calibrated_plan.cpp
  calibration/calibration.cpp
  calibration/run_timings.cpp
  chaos/chaos.cpp
  chaos/fault_sampler.cpp
  chaos/invariant_checks.cpp
  conformance/conformance.cpp
  conformance/isolated_run.cpp
  conformance/least_squares_problem.cpp
  conformance/option_checks.cpp
  conformance/run_results.cpp
  study/cell_name.cpp
  study/early_stopping.cpp
  study/epoch_metric_observer.cpp
  study/search_space.cpp
  study/study.cpp
  study/trials.cpp)

caps_sources(experiments GROUP runner
  runner/optional_outputs.cpp
  runner/reported_run.cpp
  runner/shard_merging.cpp
  runner/standby.cpp
  study/study_charts.cpp
  study/study_page.cpp
  study/study_run.cpp
  study/study_tables.cpp
  study/successive_halving.cpp)
