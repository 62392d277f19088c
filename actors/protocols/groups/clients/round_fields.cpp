// In a federated round, the runtime adds its own fields to a protocol's
// requests and uploads, such as the model's buffers (BatchNorm statistics, for
// example). Their names start with '@'. These helpers keep them apart from the
// protocol's own fields.

#include "actors/protocols/groups/clients/round_fields.hpp"

#include <fmt/format.h>

namespace caps {

void require_own_fields(const named_values& values) {
  for (const auto& field : values.fields())
    if (field.name.starts_with('@'))
      throw error(
        fmt::format("message field '{}' must not start with '@'", field.name));
}

named_values own_fields(named_values values) {
  auto fields = values.fields();
  for (const auto& field : fields)
    if (field.name.starts_with('@'))
      values.erase(field.name);
  return values;
}

void add_buffers(node_context& node, named_values& values) {
  if (const auto& own = node.parameters().buffers().read(); own.numel() > 0)
    values.set({buffers_field, own});
}

} // namespace caps
