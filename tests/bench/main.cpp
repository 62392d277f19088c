// caps_bench runs the Google Benchmark cases, then prints a table of ratios
// against baselines measured in the same process. Google Benchmark options
// apply to the first part. --ratios prints only the table, and --ratios=TEXT
// only the rows whose name contains TEXT.

#include "tests/bench/benchmarks.hpp"

#include "models/tensor/threads.hpp"

#include <benchmark/benchmark.h>

#include <optional>
#include <string_view>

namespace {

/// The TEXT of --ratios=TEXT, empty for --ratios.
std::optional<std::string_view> ratios_option(int argc, char** argv) {
  constexpr std::string_view name = "--ratios";
  if (argc != 2)
    return std::nullopt;
  std::string_view argument{argv[1]};
  if (argument == name)
    return std::string_view{};
  if (argument.starts_with(name) && argument[name.size()] == '=')
    return argument.substr(name.size() + 1);
  return std::nullopt;
}

} // namespace

int main(int argc, char** argv) {
  using namespace caps::bench;
  caps::init_math_threads();
  auto wanted = ratios_option(argc, argv);
  if (!wanted) {
    benchmark::Initialize(&argc, argv);
    if (benchmark::ReportUnrecognizedArguments(argc, argv))
      return 2;
    register_optimizer_benchmarks();
    register_consensus_benchmarks();
    register_compression_benchmarks();
    register_run_benchmarks();
    benchmark::RunSpecifiedBenchmarks();
    benchmark::Shutdown();
  }
  std::vector<ratio> ratios;
  for (auto part : {optimizer_ratios, consensus_ratios, compression_ratios,
                    skipping_ratios, run_ratios, wire_ratios})
    for (auto& candidate : part())
      if (candidate.name.find(wanted.value_or("")) != std::string::npos)
        ratios.push_back(std::move(candidate));
  return print_ratios(ratios) ? 0 : 1;
}
