#include "actors/protocols/interface/typed_messages.hpp"

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

namespace caps {

namespace {

template <class T>
bool has_names(const std::vector<message_field<T>>& fields,
               std::initializer_list<std::string_view> names) {
  return std::ranges::equal(fields, names, {}, &message_field<T>::name);
}

generic_message
with_tensors(const message_stamp& stamp,
             std::initializer_list<message_field<tensor_payload>> fields) {
  generic_message result{.stamp = stamp};
  for (const auto& x : fields)
    if (!x.value.empty())
      result.tensors.push_back(x);
  return result;
}

} // namespace

peer_message to_typed(generic_message x) {
  const auto& tensors = x.tensors;
  if (!x.kind.empty() || !x.scalars.empty())
    return x;
  if (tensors.empty() && has_names(x.compressed, {"weights"}))
    return partial_parameters{{}, 0, x.compressed[0].value};
  if (!x.compressed.empty())
    return x;
  if (tensors.empty())
    return parameters{};
  if (has_names(tensors, {"weights"}))
    return parameters{{}, tensors[0].value};
  if (has_names(tensors, {"weights", "tracker"}))
    return tracked_parameters{{}, tensors[0].value, tensors[1].value};
  if (has_names(tensors, {"dual"}))
    return dual{{}, tensors[0].value, {}};
  if (has_names(tensors, {"dual", "weights"}))
    return dual{{}, tensors[0].value, tensors[1].value};
  return x;
}

generic_message to_generic(const parameters& x) {
  return with_tensors(x.stamp, {{"weights", x.weights}});
}

generic_message to_generic(const partial_parameters& x) {
  return {.stamp = x.stamp, .compressed = {{"weights", x.content}}};
}

generic_message to_generic(const tracked_parameters& x) {
  return with_tensors(x.stamp,
                      {{"weights", x.weights}, {"tracker", x.tracker}});
}

generic_message to_generic(const dual& x) {
  return with_tensors(x.stamp,
                      {{"dual", x.dual_vector}, {"weights", x.weights}});
}

} // namespace caps
