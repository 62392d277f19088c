#include "runtime/experiments/conformance/run_results.hpp"

#include "models/base/file_text.hpp"
#include "models/io/csv_records.hpp"
#include "models/io/weights.hpp"

#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// The fields of metrics.csv, except for the wall-clock time.
std::string without_wall_time(const std::filesystem::path& file) {
  constexpr size_t wall_time = 4;
  auto text = text_of_file(file);
  std::string result;
  for (csv_records records{text, file.string()}; records.next();)
    for (size_t i = 0; i < records.fields().size(); ++i)
      if (i != wall_time)
        result += records.fields()[i] + "\n";
  return result;
}

} // namespace

std::string fingerprint(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator{folder})
    files.push_back(entry.path());
  std::ranges::sort(files);
  std::string result;
  for (const auto& file : files) {
    auto name = file.filename().string();
    if (name == "metrics.csv")
      result += without_wall_time(file);
    else if (file.extension() == ".csv" || file.extension() == ".safetensors")
      result += name + "\n" + text_of_file(file);
  }
  return result;
}

std::vector<at::Tensor> last_weights(const run_plan& plan,
                                     const std::filesystem::path& folder) {
  const auto& layout = plan.model->layout();
  std::vector<at::Tensor> result;
  for (const auto& node : plan.nodes) {
    auto file = folder / fmt::format("{}.safetensors", node.id);
    if (!std::filesystem::exists(file))
      continue; // a worker, or a server other than the first
    result.push_back(at::zeros({layout.numel()}, at::kDouble));
    import_weights(layout, read_safetensors(file), file.string(), result.back(),
                   at::zeros({0}, at::kDouble));
  }
  return result;
}

} // namespace caps
