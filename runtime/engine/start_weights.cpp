#include "runtime/engine/start_weights.hpp"

#include "models/base/errors.hpp"
#include "models/base/file_text.hpp"
#include "models/io/weights.hpp"
#include "runtime/engine/data_metadata.hpp"

#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <filesystem>

namespace caps {

preset_weights load_initial_weights(const scenario& x, const net& model) {
  if (x.init_from.empty())
    return model.start() ? *model.start() : preset_weights{};
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(x.init_from, unknown))
    throw input_error(fmt::format(
      "{}: is not a regular file, expected a safetensors checkpoint",
      x.init_from));
  auto bytes = text_of_file(x.init_from);
  x.init_from_digest.check(bytes, x.init_from);
  const auto& layout = model.layout();
  preset_weights result{at::zeros({layout.numel()}, at::kDouble),
                        at::zeros({layout.buffer_numel()}, at::kDouble)};
  import_weights(
    layout,
    from_safetensors(bytes, x.init_from, checksums::verified_if_present),
    x.init_from, result.weights, result.buffers);
  return result;
}

std::shared_ptr<const preprocessing> start_preprocessing(const scenario& x) {
  std::error_code unknown; // `start_of` reports a missing file.
  if (!std::filesystem::is_regular_file(x.init_from, unknown))
    return nullptr;
  return saved_preprocessing(x.init_from);
}

} // namespace caps
