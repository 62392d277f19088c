#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <cstddef>

namespace caps {

class availability;
class memory_meter;
class privacy_report;
class recorder;
class throughput;
class work_totals;

/// What the console and the summary know of a run besides its events. The
/// objects must outlive both, and the observers among them must receive each
/// event first.
struct run_description {
  const run_plan& plan;
  size_t threads = 1;
  size_t processes = 1;
  memory_meter& memory;
  const throughput& rates;
  const work_totals& work;
  // Each is null if the run has none.
  const availability* attendance = nullptr;
  const privacy_report* privacy = nullptr;
  const recorder* recording = nullptr;
};

} // namespace caps
