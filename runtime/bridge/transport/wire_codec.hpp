#pragma once

#include "runtime/bridge/transport/record_fields.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <variant>
#include <vector>

/// Encodes the messages between the runtime and its Python executors.
///
/// A message is a *record*: a plain struct in a header `*_wire.hpp`, and a
/// dataclass with the same fields in _executor/transport/`*_wire.py`. The test
/// python.wire compares the two. Both ends are one build on one host, so the
/// encoding has no field names or versions, and uses the host's byte order.
///
/// | C++                  | Python        | encoding                  |
/// |----------------------|---------------|---------------------------|
/// | bool                 | bool          | 1 byte                    |
/// | signed integers      | int           | 8 bytes                   |
/// | uint64_t, size_t     | UInt64        | 8 bytes                   |
/// | double               | float         | 8 bytes                   |
/// | string, binary_data  | str, bytes    | size, bytes               |
/// | at::ScalarType       | DType         | its name in safetensors   |
/// | at::Tensor, defined  | torch.Tensor  | dtype, shape, elements    |
/// | optional             | Optional      | bool, the value if set    |
/// | vector               | list          | size, elements            |
/// | map                  | dict          | size, each key and value  |
/// | vector<named_tensor> | Tensors       | the same                  |
/// | record               | dataclass     | the fields in their order |
/// | variant of records   | Union         | as a message              |
/// | a message            |               | the record's name, record |
namespace caps {

/// Returns the name of a type without its namespaces.
std::string unqualified_name(const std::type_info& type);

template <class Record>
const std::string& record_name() {
  static const auto name = unqualified_name(typeid(Record));
  return name;
}

/// Appends encoded values to a string.
class wire_writer {
public:
  explicit wire_writer(std::string& output) : output_(output) {}

  template <class Record>
  void message(const Record& record) {
    fields(record_name<Record>(), record);
  }

  template <class... Fields>
  void fields(const Fields&... values) {
    (write(values), ...);
  }

private:
  void write(bool value);
  void write(int32_t value);
  void write(int64_t value);
  void write(uint64_t value);
  void write(double value);
  void write(const std::string& text);
  void write(at::ScalarType dtype);
  void write(const at::Tensor& tensor);

  template <class Value>
  void write(const std::optional<Value>& value) {
    write(value.has_value());
    if (value)
      write(*value);
  }

  template <class Element>
  void write(const std::vector<Element>& elements) {
    write(elements.size());
    for (const auto& element : elements)
      write(element);
  }

  template <class Key, class Value>
  void write(const std::map<Key, Value>& entries) {
    write(entries.size());
    for (const auto& [key, value] : entries)
      fields(key, value);
  }

  template <class... Records>
  void write(const std::variant<Records...>& choice) {
    std::visit([this](const auto& record) { this->message(record); }, choice);
  }

  template <class Record>
  void write(const Record& record) {
    static_assert(std::is_aggregate_v<Record>, "not in the table of types");
    visit_record_fields(record, *this);
  }

  void append(const void* data, size_t size);

  std::string& output_;
};

/// Decodes one message. All functions throw `error` if it is malformed.
class wire_reader {
public:
  /// @param message must outlive the reader
  explicit wire_reader(std::string_view message);

  /// The name of the message's record.
  std::string_view name() const noexcept { return name_; }

  /// The whole encoded message.
  std::string_view bytes() const noexcept { return message_; }

  template <class Record>
  bool holds() const {
    return name_ == record_name<Record>();
  }

  /// Returns the message as a record, or as a variant of records.
  template <class Expected>
  Expected as() const {
    auto reader = *this;
    Expected result{};
    if (!reader.read_named(name_, result))
      fail("it is not expected at this point");
    if (!reader.rest_.empty())
      reader.fail("it continues after its last field");
    return result;
  }

  template <class... Fields>
  void fields(Fields&... values) {
    (read(values), ...);
  }

private:
  void read(bool& value);
  void read(int32_t& value);
  void read(int64_t& value);
  void read(uint64_t& value);
  void read(double& value);
  void read(std::string& text);
  void read(at::ScalarType& dtype);
  void read(at::Tensor& tensor);

  template <class Value>
  void read(std::optional<Value>& value) {
    value.reset();
    if (next<bool>())
      read(value.emplace());
  }

  template <class Element>
  void read(std::vector<Element>& elements) {
    elements.clear();
    for (auto left = next<size_t>(); left > 0; --left)
      elements.push_back(next<Element>());
  }

  template <class Key, class Value>
  void read(std::map<Key, Value>& entries) {
    entries.clear();
    for (auto left = next<size_t>(); left > 0; --left)
      read(entries[next<Key>()]);
  }

  template <class... Records>
  void read(std::variant<Records...>& choice) {
    if (!read_named(take_text(), choice))
      fail("a field holds an unexpected record");
  }

  template <class Record>
  void read(Record& record) {
    static_assert(std::is_aggregate_v<Record>, "not in the table of types");
    visit_record_fields(record, *this);
  }

  /// Returns false if the target cannot hold the record called `found`.
  template <class Record>
  bool read_named(std::string_view found, Record& record) {
    if (found != record_name<Record>())
      return false;
    read(record);
    return true;
  }

  template <class... Records>
  bool read_named(std::string_view found, std::variant<Records...>& choice) {
    return (read_named(found, choice.template emplace<Records>()) || ...);
  }

  template <class Value>
  Value next() {
    Value value{};
    read(value);
    return value;
  }

  std::string_view take(size_t size);
  std::string_view take_text();
  [[noreturn]] void fail(std::string_view problem) const;

  std::string_view message_;
  std::string_view rest_;
  std::string_view name_;
};

} // namespace caps
