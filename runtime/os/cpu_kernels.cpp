// Identifies and selects the CPU kernels of the math libraries (OpenBLAS,
// LibTorch, oneDNN). Kernels differ in their rounding, so a recording stores
// them and a replay needs the same ones. The libraries choose at load time, so
// switching re-executes the program with other environment variables.

#include "runtime/os/cpu_kernels.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/os/this_process.hpp"

#include <ATen/Version.h>

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <fstream>
#include <vector>

#include <dlfcn.h>
#include <unistd.h>

namespace caps {

namespace {

/// Environment variable that holds the requested kernels after a re-exec, to
/// prevent a loop.
constexpr const char* reexec_variable = "CAPS_ARITHMETIC";

/// Looks up a function of an optional library; null if it is not loaded.
template <class F>
F* find_function(const char* name) {
  return reinterpret_cast<F*>(dlsym(RTLD_DEFAULT, name));
}

std::string openblas_core() {
  auto name = find_function<char*()>("openblas_get_corename");
  return name != nullptr ? name() : "";
}

std::string libtorch_kernels() {
  auto word = at::get_cpu_capability();
  return word == "AVX2" || word == "AVX512" ? boost::to_lower_copy(word)
                                            : "default";
}

/// The values of ONEDNN_MAX_CPU_ISA that this processor supports, in ascending
/// order.
std::vector<std::string> onednn_instruction_sets() {
  const std::pair<const char*, bool> all[] = {
    {"sse41", __builtin_cpu_supports("sse4.1")},
    {"avx", __builtin_cpu_supports("avx")},
    {"avx2", __builtin_cpu_supports("avx2")},
    {"avx2_vnni", __builtin_cpu_supports("avxvnni")},
    {"avx512_core", __builtin_cpu_supports("avx512bw")},
    {"avx512_core_vnni", __builtin_cpu_supports("avx512vnni")},
    {"avx512_core_bf16", __builtin_cpu_supports("avx512bf16")},
    {"avx512_core_fp16", __builtin_cpu_supports("avx512fp16")},
    {"avx512_core_amx", __builtin_cpu_supports("amx-bf16")},
  };
  std::vector<std::string> result;
  for (auto [name, is_supported] : all)
    if (is_supported)
      result.emplace_back(name);
  return result;
}

/// LibTorch hides its oneDNN, which takes the best instruction set that the
/// environment allows.
std::string onednn_kernels() {
  auto supported = onednn_instruction_sets();
  if (const auto* limit = std::getenv("ONEDNN_MAX_CPU_ISA"))
    if (auto name = boost::to_lower_copy(std::string{limit});
        std::ranges::contains(supported, name))
      return name;
  return supported.empty() ? "" : supported.back();
}

/// Whether the processor has the features that the kernel's name implies.
bool is_executable(std::string kernel) {
  boost::to_lower(kernel);
  auto has = [&](const char* part) { return kernel.contains(part); };
  if (has("amx") || has("fp16") || has("bf16") || has("vnni"))
    return std::ranges::contains(onednn_instruction_sets(), kernel);
  if (has("avx512") || has("skylakex") || has("cooperlake")
      || has("sapphirerapids"))
    return __builtin_cpu_supports("avx512f")
           && __builtin_cpu_supports("avx512bw")
           && __builtin_cpu_supports("avx512dq")
           && __builtin_cpu_supports("avx512vl");
  if (has("avx2") || has("haswell") || has("zen"))
    return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma");
  if (has("avx") || has("sandybridge") || has("bulldozer"))
    return __builtin_cpu_supports("avx");
  return true;
}

/// The command line of this process.
std::vector<std::string> own_arguments() {
  std::ifstream in{"/proc/self/cmdline", std::ios::binary};
  std::vector<std::string> result;
  for (std::string argument; std::getline(in, argument, '\0');)
    result.push_back(std::move(argument));
  return result;
}

/// Replaces this process by a new one with the same arguments. Returns only on
/// failure.
void reexecute() {
  auto arguments = own_arguments();
  if (arguments.empty())
    return;
  execv(own_executable, argument_vector(arguments).data());
}

void export_kernels(const cpu_kernels& kernels) {
  setenv(reexec_variable, kernels.text().c_str(), 1);
  if (!kernels.openblas.empty())
    setenv("OPENBLAS_CORETYPE", kernels.openblas.c_str(), 1);
  setenv("ATEN_CPU_CAPABILITY", kernels.libtorch.c_str(), 1);
  if (!kernels.onednn.empty())
    setenv("ONEDNN_MAX_CPU_ISA", boost::to_upper_copy(kernels.onednn).c_str(),
           1);
  // PyPI's PyTorch has MKL in the place of OpenBLAS.
  if (kernels.onednn == "avx2")
    setenv("MKL_ENABLE_INSTRUCTIONS", "AVX2", 1);
}

/// Prepares OpenMP for several threads, which may re-execute the program.
/// @throws input_error if that is required and fails
void configure_openmp() {
  // With fewer threads than it planned for, oneDNN sums uninitialized memory.
  const char* limit = nullptr;
  for (auto name : {"OMP_THREAD_LIMIT", "OMP_DYNAMIC", "OMP_MAX_ACTIVE_LEVELS"})
    if (std::getenv(name) != nullptr && unsetenv(name) == 0)
      limit = name;
  // By default, idle threads spin and take the cores from OpenBLAS's threads,
  // which made a transformer slower on two threads than on one.
  constexpr auto policy = "OMP_WAIT_POLICY";
  auto is_new
    = std::getenv(policy) == nullptr && setenv(policy, "passive", 1) == 0;
  if (is_new || limit != nullptr)
    reexecute();
  if (limit != nullptr)
    throw input_error(
      fmt::format("intra_op_threads: unset the variable {}", limit));
}

} // namespace

std::string cpu_kernels::text() const {
  auto result = openblas.empty() ? "" : openblas + " (OpenBLAS), ";
  result += libtorch + " (LibTorch)";
  if (!onednn.empty())
    result += ", " + onednn + " (oneDNN)";
  if (intra_op_threads > 1)
    result += fmt::format(", {} intra-op threads", intra_op_threads);
  return result;
}

std::string cpu_kernels::json() const {
  nlohmann::ordered_json result{
    {"openblas", openblas}, {"libtorch", libtorch}, {"onednn", onednn}};
  if (intra_op_threads > 1)
    result["intra_op_threads"] = intra_op_threads;
  return result.dump();
}

cpu_kernels parse_cpu_kernels(std::string_view json) {
  constexpr auto invalid
    = "invalid CPU kernel metadata (arithmetic) in the recording";
  auto fields = nlohmann::json::parse(json, nullptr, false);
  auto word = [&](const char* key) {
    auto i = fields.find(key);
    if (i == fields.end() || !i->is_string())
      throw data_error(invalid);
    auto result = i->get<std::string>();
    // Untrusted input that ends up in the environment and on the terminal.
    constexpr size_t bytes_max = 40;
    if (result.size() > bytes_max
        || !std::ranges::all_of(result, [](unsigned char c) {
             return std::isalnum(c) != 0 || c == '_' || c == '-' || c == ' ';
           }))
      throw data_error(invalid);
    return result;
  };
  if (!fields.is_object())
    throw data_error(invalid);
  auto threads = fields.value("intra_op_threads", nlohmann::json(1));
  if (!threads.is_number_integer() || threads < 1
      || threads > intra_op_threads_max)
    throw data_error(invalid);
  return {word("openblas"), word("libtorch"), word("onednn"),
          threads.get<int>()};
}

cpu_kernels current_cpu_kernels() {
  static const cpu_kernels loaded{openblas_core(), libtorch_kernels(),
                                  onednn_kernels()};
  auto result = loaded;
  result.intra_op_threads = intra_op_threads();
  return result;
}

cpu_kernels portable_cpu_kernels() {
  auto own = current_cpu_kernels();
  return {own.openblas.empty() ? "" : "Haswell", "avx2",
          own.onednn.empty() ? "" : "avx2", own.intra_op_threads};
}

bool can_execute(const cpu_kernels& kernels) {
  return is_executable(kernels.openblas) && is_executable(kernels.libtorch)
         && is_executable(kernels.onednn);
}

bool select_cpu_kernels(const cpu_kernels& kernels) {
  if (kernels.intra_op_threads > 1)
    configure_openmp();
  set_intra_op_threads(kernels.intra_op_threads);
  if (current_cpu_kernels() == kernels)
    return true;
  // The libraries read their environment variables only when they load. Restart
  // with these set, unless an earlier restart has already tried that.
  auto last = std::getenv(reexec_variable);
  if (can_execute(kernels) && (last == nullptr || last != kernels.text())) {
    export_kernels(kernels);
    reexecute();
  }
  return false;
}

} // namespace caps
