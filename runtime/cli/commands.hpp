#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

struct external_observer;

/// Runs a scenario and writes its results.
exit_code run_command(const cli_options& options, const components& known,
                      external_observer* extra_observer = nullptr);

/// Validates a scenario and prints its resolved settings and estimated cost.
exit_code check_command(const cli_options& options, const components& known);

/// Runs several scenarios in sequence and prints a table with the mean and
/// standard deviation of their results over seeds.
exit_code compare_command(const cli_options& options, const components& known);

/// Executes the runs of a study that are missing from its output directory, in
/// parallel, and prints the results next to the published values.
exit_code study_command(const cli_options& options, const components& known);

/// Prints the scenario key reference, the man page or a completion script.
exit_code document_command(const cli_options& options, const components& known);

/// Checks the integrity of a recording and prints its record counts.
/// @throws data_error naming the first corrupt record
exit_code verify_command(const cli_options& options);

/// Merges per-process recording shards into one recording and reports missing
/// data.
exit_code merge_command(const cli_options& options);

/// Measures the step times and latencies of a recorded run and writes a
/// scenario that reproduces them on the virtual clock.
exit_code calibrate_command(const cli_options& options,
                            const components& known);

/// Re-executes a recorded run and compares every event with the recording.
exit_code replay_check_command(const cli_options& options,
                               const components& known);

/// Branches a recording at an event, with new settings.
exit_code fork_command(const cli_options& options, const components& known);

/// Resumes an interrupted or killed run.
exit_code resume_command(const cli_options& options, const components& known,
                         external_observer* extra_observer = nullptr);

/// Prints the first event at which two recordings diverge, and their learning
/// curves.
exit_code diff_command(const cli_options& options);

/// Runs the conformance suite on a protocol and prints a command that
/// reproduces each failure.
/// @returns `exit_code::failure` if a check failed
exit_code test_protocol_command(const cli_options& options,
                                const components& known);

/// Runs a protocol under random fault injection and prints invariant
/// violations.
/// @returns `exit_code::failure` if an invariant was violated
exit_code chaos_command(const cli_options& options, const components& known);

} // namespace caps
