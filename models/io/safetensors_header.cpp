// Parses and writes the JSON header of a safetensors file (Hugging Face, 2022),
// which gives each tensor's dtype, shape and byte range. The file may be
// untrusted, so the parser validates everything and reports byte offsets.

#include "models/io/safetensors_header.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <sstream>
#include <utility>

namespace caps {

namespace {

struct dtype_entry {
  std::string_view name;
  at::ScalarType dtype;
  /// Set for the unsigned types that LibTorch lacks. `dtype` is then only the
  /// signed type of the same size, and the reader must convert or refuse the
  /// data.
  bool needs_widening = false;
};

constexpr std::array dtypes{
  dtype_entry{"F64", at::kDouble},      dtype_entry{"F32", at::kFloat},
  dtype_entry{"F16", at::kHalf},        dtype_entry{"BF16", at::kBFloat16},
  dtype_entry{"I64", at::kLong},        dtype_entry{"I32", at::kInt},
  dtype_entry{"I16", at::kShort},       dtype_entry{"I8", at::kChar},
  dtype_entry{"U8", at::kByte},         dtype_entry{"BOOL", at::kBool},
  dtype_entry{"U16", at::kShort, true}, dtype_entry{"U32", at::kInt, true},
  dtype_entry{"U64", at::kLong, true},
};

/// LibTorch's kernels support at most 64 dimensions.
constexpr size_t dimensions_max = 64;

constexpr std::string_view metadata_key = "__metadata__";

/// Quotes and escapes `text`, replacing invalid UTF-8.
std::string json_string(std::string_view text) {
  return nlohmann::json(text).dump(-1, ' ', false,
                                   nlohmann::json::error_handler_t::replace);
}

/// Validates a header while it is parsed. Unlike a DOM, the SAX interface
/// exposes duplicate keys and rejects hostile nesting before allocating memory
/// for it.
class header_parser final : public nlohmann::json::json_sax_t {
public:
  header_parser(std::string_view text, std::string file)
    : text_(text), input_(std::string{text}), file_(std::move(file)),
      data_start_(header_length_bytes + text.size()) {}

  safetensors_header parse(uint64_t data_bytes) {
    if (!text_.starts_with('{'))
      fail(header_length_bytes, "the header must start with '{'");
    // Strict mode would accept anything after a NUL byte, so check the rest
    // here.
    nlohmann::json::sax_parse(
      input_, this, nlohmann::json::input_format_t::json, /*strict=*/false);
    if (auto rest = text_.find_first_not_of(" \t\n\r", consumed_);
        rest != std::string_view::npos)
      fail_expected(header_length_bytes + rest, "the end of the header");
    check_offsets(data_bytes);
    safetensors_header result;
    for (auto& located : slots_)
      result.tensors.push_back(std::move(located.slot));
    result.metadata = std::move(metadata_);
    return result;
  }

  bool start_object(size_t) override {
    accept(value_kind::object);
    keys_.emplace_back();
    return true;
  }

  bool key(std::string& name) override {
    auto offset = consume_token();
    if (!keys_.back().insert(name).second)
      fail(offset, fmt::format("duplicate key '{}'", name));
    key_ = name;
    // A top-level key names a tensor or the metadata. A nested key determines
    // which kind of value must follow.
    if (keys_.size() == 1) {
      expected_ = value_kind::object;
      in_metadata_ = name == metadata_key;
      if (!in_metadata_) {
        slots_.push_back({{}, offset});
        slots_.back().slot.name = name;
      }
    } else if (in_metadata_ || name == "dtype") {
      expected_ = value_kind::string;
    } else if (name == "shape" || name == "data_offsets") {
      expected_ = value_kind::array;
    } else {
      fail(
        offset,
        fmt::format("expected dtype, shape or data_offsets, found '{}'", name));
    }
    return true;
  }

  bool end_object() override {
    consume_token();
    if (keys_.size() == 2 && !in_metadata_)
      finish_slot();
    keys_.pop_back();
    return true;
  }

  bool string(std::string& value) override {
    auto offset = accept(value_kind::string);
    if (in_metadata_) {
      metadata_[key_] = value;
      return true;
    }
    auto entry
      = std::ranges::find(dtypes, std::string_view{value}, &dtype_entry::name);
    if (entry == dtypes.end())
      fail(offset, fmt::format("unknown dtype '{}'", value));
    slots_.back().slot.dtype = entry->dtype;
    slots_.back().slot.needs_widening = entry->needs_widening;
    return true;
  }

  bool start_array(size_t) override {
    accept(value_kind::array);
    expected_ = value_kind::integer;
    return true;
  }

  bool number_unsigned(uint64_t value) override {
    if (!std::in_range<int64_t>(value))
      reject_value();
    auto offset = accept(value_kind::integer);
    auto& shape = slots_.back().slot.shape;
    (key_ == "shape" ? shape : range_).push_back(static_cast<int64_t>(value));
    if (shape.size() > dimensions_max)
      fail(offset,
           fmt::format("a tensor has at most {} dimensions", dimensions_max));
    return true;
  }

  bool end_array() override {
    consume_token();
    return true;
  }

  bool null() override {
    if (!in_metadata_ || keys_.size() != 1)
      reject_value();
    consume_token(); // MLX writes null for a file without metadata
    return true;
  }

  bool boolean(bool) override { reject_value(); }
  bool number_integer(int64_t) override { reject_value(); }
  bool number_float(double, const std::string&) override { reject_value(); }
  bool binary(binary_t&) override { reject_value(); }

  bool parse_error(size_t bytes_read, const std::string&,
                   const nlohmann::json::exception& problem) override {
    // Keep only the reason: the quoted input may be huge or unprintable.
    std::string_view reason = problem.what();
    auto dash = reason.find(" - ");
    reason = dash == std::string_view::npos ? "number out of range"
                                            : reason.substr(dash + 3);
    fail(header_length_bytes + bytes_read - 1,
         fmt::format("invalid JSON: {}",
                     reason.substr(0, reason.find("; last read"))));
  }

private:
  enum class value_kind : uint8_t { object, array, string, integer };

  struct located_slot {
    tensor_slot slot;
    size_t offset;
  };

  /// Returns the file offset of the token that the parser has just read.
  size_t consume_token() {
    auto begin = text_.find_first_not_of(" \t\n\r,:", consumed_);
    consumed_ = static_cast<size_t>(
      input_.rdbuf()->pubseekoff(0, std::ios::cur, std::ios::in));
    return header_length_bytes + std::min(begin, text_.size());
  }

  /// Like `consume_token`, but throws unless a value of this kind is expected.
  size_t accept(value_kind kind) {
    if (kind != expected_)
      reject_value();
    return consume_token();
  }

  [[noreturn]] void reject_value() {
    constexpr std::array names{"'{'", "'['", "a string",
                               "an integer from 0 to 2^63 - 1"};
    fail_expected(consume_token(), names[static_cast<size_t>(expected_)]);
  }

  [[noreturn]] void fail_expected(size_t offset,
                                  std::string_view description) const {
    auto found = text_.at(offset - header_length_bytes);
    auto code = static_cast<unsigned char>(found);
    fail(offset, code > 0x20 && code < 0x7f
                   ? fmt::format("expected {}, found '{}'", description, found)
                   : fmt::format("expected {}, found byte 0x{:02x}",
                                 description, code));
  }

  [[noreturn]] void fail(size_t offset, const std::string& description) const {
    throw data_error(
      fmt::format("{}: byte {}: {}", file_, offset, description));
  }

  /// Validates a tensor's entry at its closing brace.
  void finish_slot() {
    auto& [slot, offset] = slots_.back();
    // `key` has refused unknown and duplicate keys, so counting them suffices.
    if (keys_.back().size() != 3)
      fail(offset, fmt::format("'{}' needs a dtype, a shape and data_offsets",
                               slot.name));
    if (range_.size() != 2 || range_[0] > range_[1])
      fail(offset,
           fmt::format(
             "data_offsets of '{}' must be two integers in ascending order",
             slot.name));
    slot.begin = range_[0];
    slot.end = range_[1];
    range_.clear();
    check_size(slot, offset);
  }

  void check_size(const tensor_slot& slot, size_t offset) const {
    // A hostile shape could overflow, so check the limit before each
    // multiplication. For an empty tensor, count zero extents as 1, so that the
    // product of the others is checked too.
    auto size = slot.end - slot.begin;
    auto empty = std::ranges::contains(slot.shape, 0);
    auto limit = empty ? std::numeric_limits<int64_t>::max() : size;
    auto bytes = static_cast<int64_t>(c10::elementSize(slot.dtype));
    auto fits = bytes <= limit;
    for (auto extent : slot.shape) {
      extent = std::max<int64_t>(extent, 1);
      fits = fits && extent <= limit / bytes;
      bytes = fits ? bytes * extent : bytes;
    }
    if (!fits || size != (empty ? 0 : bytes))
      fail(offset,
           fmt::format("'{}' is {} {} but has {} bytes", slot.name,
                       dtype_name(slot.dtype), shape_text(slot.shape), size));
  }

  /// Checks that the tensors cover the data exactly, without gaps or overlaps.
  void check_offsets(uint64_t data_bytes) {
    std::ranges::stable_sort(slots_, {}, [](const located_slot& located) {
      return std::pair{located.slot.begin, located.slot.end};
    });
    int64_t next = 0;
    for (const auto& [slot, offset] : slots_) {
      if (slot.begin != next)
        fail(offset, fmt::format("'{}' starts at byte {} of the data, "
                                 "expected {} (no overlaps, no gaps)",
                                 slot.name, slot.begin, next));
      next = slot.end;
    }
    auto end = static_cast<uint64_t>(next);
    if (data_bytes < end)
      fail(data_start_ + data_bytes,
           fmt::format("the file ends here, expected {} more bytes",
                       end - data_bytes));
    if (data_bytes > end)
      fail(data_start_ + end,
           fmt::format("expected the end of the file, found {} more "
                       "bytes",
                       data_bytes - end));
  }

  std::string_view text_;
  std::istringstream input_;
  std::string file_;
  /// Offset of the tensors in the file.
  size_t data_start_;
  /// Bytes of `text_` that had been read at the previous token.
  size_t consumed_ = 0;
  value_kind expected_ = value_kind::object;
  /// The keys seen in each open object, outermost first.
  std::vector<std::set<std::string>> keys_;
  std::string key_;
  bool in_metadata_ = false;
  /// The `data_offsets` of the current tensor.
  std::vector<int64_t> range_;
  std::vector<located_slot> slots_;
  std::map<std::string, std::string> metadata_;
};

} // namespace

std::string format_header(const safetensors_header& header) {
  std::string text = "{";
  if (!header.metadata.empty()) {
    text += json_string(metadata_key) + ":{";
    for (const auto& [key, value] : header.metadata)
      text += json_string(key) + ':' + json_string(value) + ',';
    text.back() = '}';
    text += ',';
  }
  for (const auto& slot : header.tensors) {
    text += json_string(slot.name);
    text += fmt::format(R"(:{{"dtype":"{}","shape":[{}],)",
                        dtype_name(slot.dtype), fmt::join(slot.shape, ","));
    text += fmt::format(R"("data_offsets":[{},{}]}},)", slot.begin, slot.end);
  }
  if (text.back() == ',')
    text.pop_back();
  text += '}';
  // Pad with spaces, so that the tensor data is aligned to eight bytes.
  text.append((8 - text.size() % 8) % 8, ' ');
  return text;
}

safetensors_header parse_header(std::string_view text, const std::string& file,
                                uint64_t data_bytes) {
  return header_parser{text, file}.parse(data_bytes);
}

std::string_view dtype_name(at::ScalarType dtype) {
  for (const auto& entry : dtypes)
    if (entry.dtype == dtype)
      return entry.name;
  throw input_error(fmt::format("safetensors files do not support dtype {}",
                                c10::toString(dtype)));
}

} // namespace caps
