// Lets a protocol use a plain C++ struct as a message (`CAPS_MESSAGE`). The
// macro builds a table of the struct's fields. These functions walk that table
// to convert the struct to named tensors and back, and to save it in snapshots.

#include "actors/protocols/core/message_struct.hpp"

#include <algorithm>

namespace caps::typed {

named_values write_struct(struct_fields fields, const void* object) {
  named_values values;
  for (const auto& [name, type, locate] : fields) // `locate` does not write
    type->write(values, name, locate(const_cast<void*>(object)));
  return values;
}

void read_struct(struct_fields fields, void* object,
                 const named_values& values) {
  for (const auto& [name, type, locate] : fields)
    type->read(values, name, locate(object));
}

void visit_struct(struct_fields fields, void* object, state_visitor& visitor,
                  std::string_view name) {
  visitor.enter(name);
  for (const auto& field : fields)
    field.type->visit(visitor, field.name, field.locate(object));
  visitor.leave();
}

/// An empty message declines a request, unless all fields of the struct are
/// optional.
bool is_declined(struct_fields fields, const named_values& values) {
  return values.empty()
         && std::ranges::any_of(fields, &field_type::is_required,
                                &struct_field::type);
}

/// Returns the fields that are not members of the struct: those that the
/// sender's group has added, such as the model's buffers.
named_values other_fields(struct_fields fields, const named_values& values) {
  named_values result;
  for (const auto& field : values.fields()) {
    // A member may travel under its name with a suffix, such as ":text".
    auto name = std::string_view{field.name}.substr(0, field.name.find(':'));
    if (!std::ranges::contains(fields, name, &struct_field::name))
      result.set(field);
  }
  return result;
}

std::vector<std::string> names_in(struct_fields fields) {
  std::vector<std::string> result;
  for (const auto& field : fields)
    result.emplace_back(field.name);
  return result;
}

std::string name_at(struct_fields fields, void* object, const void* member) {
  // CAPS_MESSAGE has checked that every member is listed.
  auto address
    = [&](const struct_field& field) { return field.locate(object); };
  return std::string{std::ranges::find(fields, member, address)->name};
}

} // namespace caps::typed
