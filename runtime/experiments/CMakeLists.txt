# Studies, calibration, chaos tests and the protocol conformance suite.
caps_library(experiments OPTIMIZE -Og
  LINK caps::reporting)

caps_sources(experiments GROUP experiments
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
