#pragma once

#include "tests/bench/ratio.hpp"

namespace caps::bench {

// Each module registers Google Benchmark cases and provides rows for the ratio
// table.

void register_optimizer_benchmarks();
std::vector<ratio> optimizer_ratios();

void register_consensus_benchmarks();
std::vector<ratio> consensus_ratios();

void register_compression_benchmarks();
std::vector<ratio> compression_ratios();

/// These modules provide only ratios, because their absolute times are not
/// informative.
std::vector<ratio> skipping_ratios();

void register_run_benchmarks();
std::vector<ratio> run_ratios();

std::vector<ratio> wire_ratios();

} // namespace caps::bench
