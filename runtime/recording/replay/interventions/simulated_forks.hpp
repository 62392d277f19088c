#pragma once

#include <cstddef>
#include <memory>

namespace caps {

class recording_file;
class run_forks;
struct run_plan;

/// Returns the object with which the diagnosis simulates variants of a recorded
/// run. Each such fork starts from the beginning and writes no files. Forks of
/// a real-clock run use its recorded step times. `file` and `plan` must outlive
/// the result.
/// @throws input_error if the run has no model, or withholds its losses
std::shared_ptr<run_forks> simulate_forks(recording_file& file,
                                          const run_plan& plan, size_t threads);

} // namespace caps
