// Builds a Python model's state dictionary from a node's flat vectors, after
// the example of one that an executor has returned.

#include "runtime/bridge/tasks/state_dict_form.hpp"

#include <c10/util/accumulate.h>

#include <utility>

namespace caps {

std::optional<state_dict_form>
state_dict_form::of(const tensor_file& example,
                    const parameter_layout& layout) {
  // By name: whether a tensor is a buffer, and its offset.
  std::map<std::string, std::pair<bool, int64_t>> places;
  for (const auto& parameter : layout.entries()) {
    places[parameter.name] = {false, parameter.offset};
    for (const auto& alias : parameter.aliases)
      places[alias] = {false, parameter.offset};
  }
  for (const auto& buffer : layout.buffers())
    places[buffer.name] = {true, buffer.offset};
  state_dict_form result;
  result.metadata_ = example.metadata;
  for (const auto& [name, value] : example.tensors) {
    auto place = places.find(name);
    if (place == places.end() || value.is_complex())
      return std::nullopt;
    result.entries_.push_back({name, value.sizes().vec(), value.scalar_type(),
                               place->second.first, place->second.second});
  }
  return result;
}

tensor_file state_dict_form::fill(const at::Tensor& weights,
                                  const at::Tensor& buffers) const {
  tensor_file result{{}, metadata_};
  for (const auto& [name, shape, dtype, is_buffer, offset] : entries_)
    result.tensors.push_back(
      {name, (is_buffer ? buffers : weights)
               .narrow(0, offset, c10::multiply_integers(shape))
               .view(shape)
               .to(dtype)});
  return result;
}

} // namespace caps
