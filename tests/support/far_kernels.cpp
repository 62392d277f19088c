#include "tests/support/far_kernels.hpp"

#include "tests/support/far_device.hpp"
#include "tests/support/far_memory.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/device/kernel_source.hpp"

#include <dlfcn.h>
#include <unistd.h>

#include <fmt/format.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <string>
#include <vector>

namespace caps::test {

namespace {

/// The device-specific definitions that `kernel_source` requires.
constexpr auto preamble = R"(
typedef {} real;
typedef long long int64;
typedef unsigned long long uint64;
#define __device__
#define __global__
struct place {{ int64 x; }};
static thread_local place blockIdx, threadIdx;
static real square_root(real x) {{ return __builtin_sqrt(x); }}
static real nearest_integer(real x) {{ return __builtin_rint(x); }}
static void add_to_count(uint64* count, unsigned counted) {{
  *count += counted;
}}
)";

/// A kernel parameter.
struct parameter {
  std::string type;
  bool is_pointer;
  bool is_read_only;
};

std::vector<parameter> parameters_of(const std::string& source) {
  static const std::regex signature{R"(void compute\(([^)]*)\) \{)"};
  static const std::regex each{R"((const )?(\w+)(\*?) \w+)"};
  std::smatch found;
  std::regex_search(source, found, signature);
  auto list = found[1].str();
  std::vector<parameter> result;
  for (std::sregex_iterator i{list.begin(), list.end(), each}, end; i != end;
       ++i)
    result.push_back(
      {(*i)[2].str(), (*i)[3].length() > 0, (*i)[1].length() > 0});
  return result;
}

/// Generates a launcher that translates device pointers to host pointers and
/// calls `compute` for each thread.
std::string caller(const std::vector<parameter>& parameters) {
  std::string arguments;
  for (size_t n = 0; n < parameters.size(); ++n) {
    const auto& x = parameters[n];
    arguments += n == 0 ? "" : ", ";
    arguments += x.is_pointer
                   ? fmt::format("({}*)(*(char**)x[{}] + distance)", x.type, n)
                   : fmt::format("*({}*)x[{}]", x.type, n);
  }
  return fmt::format(R"(
extern "C" void run(int64 blocks, int64 distance, void** x) {{
  for (blockIdx.x = 0; blockIdx.x < blocks; ++blockIdx.x)
    for (threadIdx.x = 0; threadIdx.x < {}; ++threadIdx.x)
      compute({});
}}
)",
                     kernel_threads, arguments);
}

std::atomic<int64_t> kernels_run = 0;

class far_kernel final : public kernel {
public:
  far_kernel(const std::filesystem::path& library,
             std::vector<parameter> parameters)
    : parameters_(std::move(parameters)) {
    auto handle = ::dlopen(library.c_str(), RTLD_NOW | RTLD_LOCAL);
    if (handle == nullptr)
      throw error(::dlerror());
    run_ = reinterpret_cast<function*>(::dlsym(handle, "run"));
  }

  void launch(int64_t blocks, void** arguments) const override {
    ++kernels_run;
    auto& memory = far_memory::instance();
    for (size_t n = 0; n < parameters_.size(); ++n) {
      if (!parameters_[n].is_pointer)
        continue;
      const auto* address = *static_cast<void**>(arguments[n]);
      if (parameters_[n].is_read_only)
        memory.read(address);
      else
        memory.write(address);
    }
    run_(blocks, memory.distance(), arguments);
  }

private:
  using function = void(long long, long long, void**);

  std::vector<parameter> parameters_;
  function* run_;
};

class far_kernel_maker final : public kernel_compiler {
public:
  std::unique_ptr<kernel> make(c10::Device, const char* real,
                               const std::string& source) const override {
    static std::atomic<int> number = 0;
    auto folder = std::filesystem::temp_directory_path();
    auto stem = fmt::format("far_kernel_{}_{}", ::getpid(), number++);
    auto text = folder / (stem + ".cpp");
    auto library = folder / (stem + ".so");
    auto parameters = parameters_of(source);
    std::ofstream{text} << fmt::format(preamble, real) << source
                        << caller(parameters);
    auto problem = std::system(
      fmt::format(
        "env -u LD_PRELOAD c++ -w -O1 -ffp-contract=off -fPIC -shared "
        "-o {} {}",
        library.string(), text.string())
        .c_str());
    if (problem != 0)
      throw error("the far device cannot compile " + text.string());
    auto result = std::make_unique<far_kernel>(library, std::move(parameters));
    std::filesystem::remove(text);
    std::filesystem::remove(library);
    return result;
  }
};

} // namespace

std::unique_ptr<kernel_compiler> make_far_kernels() {
  return std::make_unique<far_kernel_maker>();
}

int64_t far_kernels_run() noexcept {
  return kernels_run;
}

} // namespace caps::test
