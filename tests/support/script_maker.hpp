#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <string>
#include <vector>

namespace caps::test {

/// A tensor of a module.
struct script_part {
  enum class kind { parameter, frozen, buffer };

  std::string name;
  at::Tensor value;
  kind what = kind::parameter;
};

/// Writes a TorchScript module with the given tensors and Python methods.
/// `code` may use `self.training`.
void write_script(const std::filesystem::path& file,
                  const std::vector<script_part>& parts,
                  const std::string& code);

/// Writes a TorchScript equivalent of the built-in "mlp" with one hidden layer.
void write_mlp_script(const std::filesystem::path& file, int64_t inputs,
                      int64_t hidden, int64_t classes);

} // namespace caps::test
