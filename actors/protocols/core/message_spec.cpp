// Declares the fields of a protocol's messages, and checks messages against
// that declaration.

#include "actors/protocols/core/message_spec.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

bool fits_shape(at::IntArrayRef shape, const field_spec& field) {
  return std::ranges::equal(shape, field.shape, [&](int64_t is, int64_t bound) {
    return field.is_bounded ? is <= bound : is == bound;
  });
}

[[noreturn]] void refuse_field(const field_spec& field,
                               const std::string& found) {
  throw error(fmt::format("message field '{}' is {}, but is declared as {}{}",
                          field.name, found, field.is_bounded ? "at most " : "",
                          describe_shape(field.type, field.shape)));
}

/// Returns the declaration of a field, or null for a member of the message's
/// struct that has none of its own. Throws `error` for any other name.
const field_spec* declaration_of(const std::string& name,
                                 const std::vector<field_spec>& fields) {
  auto i = std::ranges::find(fields, name, &field_spec::name);
  if (i != fields.end())
    return &*i;
  // A member may travel under its name with a suffix, such as ":text".
  auto member = name.substr(0, name.find(':'));
  if (std::ranges::none_of(fields, [&](const field_spec& field) {
        return std::ranges::contains(field.names_in_struct, member);
      }))
    throw error(fmt::format("message field '{}' is not declared", name));
  return nullptr;
}

} // namespace

field_spec field_like(std::string name, const at::Tensor& example,
                      bool is_optional) {
  return {std::move(name), example.sizes().vec(), example.scalar_type(),
          /*is_bounded=*/false, is_optional};
}

void check_fields(const named_values& values,
                  const std::vector<field_spec>& fields) {
  for (const auto& [name, value] : values.fields()) {
    if (name.starts_with('@')) // reserved for the runtime, as in "@buffers"
      continue;
    const auto* field = declaration_of(name, fields);
    if (field == nullptr)
      continue;
    if (!fits_shape(value.sizes(), *field)
        || (value.dim() > 0 && field->type
            && *field->type != value.scalar_type()))
      refuse_field(*field, describe_tensor(value));
  }
  for (const auto& [name, value] : values.compressed_fields())
    if (const auto* field = declaration_of(name, fields);
        field != nullptr && !fits_shape({value.numel}, *field))
      refuse_field(*field, fmt::format("a compressed [{}]", value.numel));
  for (const auto& field : fields)
    if (!field.is_optional && !values.contains(field.name))
      throw error(fmt::format("the message has no field '{}'", field.name));
}

void check_like_first(const named_values& values,
                      std::optional<std::vector<field_spec>>& fields) {
  if (!fields) {
    fields.emplace();
    for (const auto& [name, value] : values.fields())
      if (value.defined())
        fields->push_back(field_like(name, value));
      else
        throw error(
          fmt::format("message field '{}' is an undefined tensor", name));
    for (const auto& [name, value] : values.compressed_fields())
      fields->push_back({name, {value.numel}});
  }
  try {
    check_fields(values, *fields);
  } catch (const error& e) {
    throw error(fmt::format("{}; the first message declares the fields, and "
                            "they must not change",
                            e.what()));
  }
}

} // namespace caps
