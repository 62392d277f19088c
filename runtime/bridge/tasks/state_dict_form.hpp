#pragma once

#include "models/io/safetensors.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Where each entry of a Python model's state dictionary lies in the flat
/// vectors. With it, the runtime saves a model without an executor, which may
/// be busy or dead when a run is stopped.
class state_dict_form {
public:
  /// Learns the form from one state dictionary. Returns nothing if that has an
  /// entry outside `layout`, such as a frozen tensor.
  static std::optional<state_dict_form> of(const tensor_file& example,
                                           const parameter_layout& layout);

  /// Returns the state dictionary of other values.
  /// @param weights, buffers flat vectors of the layout, on the CPU
  tensor_file fill(const at::Tensor& weights, const at::Tensor& buffers) const;

private:
  struct entry {
    std::string name;
    std::vector<int64_t> shape;
    at::ScalarType dtype = at::kFloat;
    bool is_buffer = false;
    /// The index of its first element in the weights or the buffers.
    int64_t offset = 0;
  };

  std::vector<entry> entries_;
  std::map<std::string, std::string> metadata_;
};

} // namespace caps
