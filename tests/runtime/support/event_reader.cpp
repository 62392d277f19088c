#include "tests/runtime/support/event_reader.hpp"

#include "tests/support/files.hpp"

#include <cstring>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace caps::test {

namespace {

uint64_t read_little_endian(std::string_view raw) {
  uint64_t result = 0;
  for (auto i = raw.size(); i > 0; --i)
    result = result << 8 | static_cast<unsigned char>(raw[i - 1]);
  return result;
}

/// Removes and returns the first `size` bytes of `raw`.
std::string_view take(std::string_view& raw, uint64_t size) {
  if (raw.size() < size)
    throw std::runtime_error("unexpected end of data");
  auto result = raw.substr(0, size);
  raw.remove_prefix(size);
  return result;
}

uint64_t take_varint(std::string_view& raw) {
  uint64_t result = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    auto byte = read_little_endian(take(raw, 1));
    result |= (byte & 0x7F) << shift;
    if (byte < 0x80)
      return result;
  }
  throw std::runtime_error("unterminated varint");
}

template <class Number>
Number number_in(std::string_view raw) {
  Number result;
  if (raw.size() != sizeof result)
    throw std::runtime_error("wrong size for a fixed-width number");
  std::memcpy(&result, raw.data(), sizeof result);
  return result;
}

const std::string& bytes_of(const wire_field& field) {
  return std::get<std::string>(field.content);
}

uint64_t integer_of(const wire_field& field) {
  return std::get<uint64_t>(field.content);
}

double double_of(const wire_field& field) {
  return number_in<double>(bytes_of(field));
}

std::vector<double> doubles_of(const wire_field& field) {
  std::vector<double> result;
  std::string_view rest = bytes_of(field);
  while (!rest.empty())
    result.push_back(number_in<double>(take(rest, 8)));
  return result;
}

[[noreturn]] void unknown(const wire_field& field, const char* of) {
  throw std::runtime_error("field " + std::to_string(field.number) + " of "
                           + of);
}

/// Parses a message without repeated fields.
std::map<uint32_t, wire_field> single_fields(std::string_view raw) {
  std::map<uint32_t, wire_field> result;
  for (auto& field : read_message(raw))
    if (!result.emplace(field.number, field).second)
      unknown(field, "a message is repeated");
  return result;
}

parsed_histogram histogram_in(const std::string& raw) {
  parsed_histogram result;
  for (const auto& field : read_message(raw))
    switch (field.number) {
      case 1:
        result.min = double_of(field);
        break;
      case 2:
        result.max = double_of(field);
        break;
      case 3:
        result.count = double_of(field);
        break;
      case 4:
        result.sum = double_of(field);
        break;
      case 5:
        result.sum_of_squares = double_of(field);
        break;
      case 6:
        result.limits = doubles_of(field);
        break;
      case 7:
        result.counts = doubles_of(field);
        break;
      default:
        unknown(field, "a histogram");
    }
  return result;
}

/// Checks for the empty tensor that TensorBoard attaches to hyperparameters:
/// dtype 1 (float), shape [0].
void check_empty_tensor(const std::string& raw) {
  auto fields = single_fields(raw);
  auto dimensions = read_message(bytes_of(fields.at(2)));
  if (fields.size() != 2 || integer_of(fields.at(1)) != 1
      || dimensions.size() != 1 || dimensions.front().number != 2
      || bytes_of(dimensions.front()) != "")
    throw std::runtime_error("expected an empty float tensor");
}

parsed_summary_value value_in(const std::string& raw) {
  parsed_summary_value result;
  for (const auto& [number, field] : single_fields(raw))
    switch (number) {
      case 1:
        result.tag = bytes_of(field);
        break;
      case 2:
        result.scalar = number_in<float>(bytes_of(field));
        break;
      case 5:
        result.histogram = histogram_in(bytes_of(field));
        break;
      case 8:
        check_empty_tensor(bytes_of(field));
        break;
      case 9: {
        auto data
          = single_fields(bytes_of(single_fields(bytes_of(field)).at(1)));
        result.plugin = bytes_of(data.at(1));
        result.content = bytes_of(data.at(2));
        break;
      }
      default:
        unknown(field, "a value");
    }
  return result;
}

/// Returns a field of the HPARAMS plugin data.
std::string hparams_field(const parsed_summary_value& summary,
                          uint32_t number) {
  if (summary.plugin != "hparams")
    throw std::runtime_error(summary.tag + " is for the plugin "
                             + summary.plugin);
  return bytes_of(single_fields(summary.content).at(number));
}

} // namespace

uint32_t crc32c(std::string_view raw) {
  uint32_t result = 0xFFFFFFFF;
  for (unsigned char byte : raw) {
    result ^= byte;
    for (int i = 0; i < 8; ++i)
      result = (result & 1) != 0 ? result >> 1 ^ 0x82F63B78 : result >> 1;
  }
  return ~result;
}

std::vector<wire_field> read_message(std::string_view raw) {
  std::vector<wire_field> result;
  while (!raw.empty()) {
    auto key = take_varint(raw);
    wire_field field;
    field.number = static_cast<uint32_t>(key >> 3);
    switch (key & 7) {
      case 0:
        field.content = take_varint(raw);
        break;
      case 1:
        field.content = std::string{take(raw, 8)};
        break;
      case 2:
        field.content = std::string{take(raw, take_varint(raw))};
        break;
      case 5:
        field.content = std::string{take(raw, 4)};
        break;
      default:
        unknown(field, "an unknown kind");
    }
    result.push_back(std::move(field));
  }
  return result;
}

std::vector<std::string> read_records(const std::filesystem::path& file) {
  auto take_checked = [](std::string_view& from, uint64_t size) {
    auto raw = take(from, size);
    auto masked = static_cast<uint32_t>(read_little_endian(take(from, 4)));
    auto turned = masked - 0xA282EAD8;
    if ((turned >> 17 | turned << 15) != crc32c(raw))
      throw std::runtime_error("checksum mismatch");
    return raw;
  };
  auto text = read_text(file);
  std::string_view rest = text;
  std::vector<std::string> result;
  while (!rest.empty()) {
    auto size = read_little_endian(take_checked(rest, 8));
    result.emplace_back(take_checked(rest, size));
  }
  return result;
}

std::vector<parsed_summary_value>
read_events(const std::filesystem::path& file) {
  std::vector<parsed_summary_value> result;
  auto is_first = true;
  for (const auto& record : read_records(file)) {
    auto fields = single_fields(record);
    if (std::exchange(is_first, false)) {
      if (bytes_of(fields.at(3)) != "brain.Event:2")
        throw std::runtime_error("an unknown version");
      continue;
    }
    auto wall_time = double_of(fields.at(1));
    auto step = fields.contains(2) ? integer_of(fields.at(2)) : 0;
    if (fields.size() > (fields.contains(2) ? 3u : 2u))
      throw std::runtime_error("an event with more than a summary");
    for (const auto& x : read_message(bytes_of(fields.at(5)))) {
      auto value = value_in(bytes_of(x));
      value.wall_time = wall_time;
      value.step = static_cast<int64_t>(step);
      result.push_back(std::move(value));
    }
  }
  if (is_first)
    throw std::runtime_error("an empty file");
  return result;
}

std::filesystem::path event_file_in(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> found;
  for (const auto& entry : std::filesystem::directory_iterator{folder})
    if (entry.path().filename().string().starts_with("events.out.tfevents."))
      found.push_back(entry.path());
  if (found.size() != 1)
    throw std::runtime_error(std::to_string(found.size()) + " event files in "
                             + folder.string());
  return found.front();
}

std::map<std::string, std::vector<parsed_summary_value>>
read_event_folder(const std::filesystem::path& folder) {
  std::map<std::string, std::vector<parsed_summary_value>> result;
  for (auto& x : read_events(event_file_in(folder)))
    result[x.tag].push_back(std::move(x));
  return result;
}

std::map<std::string, std::string>
read_session_settings(const parsed_summary_value& start) {
  std::map<std::string, std::string> result;
  for (const auto& field : read_message(hparams_field(start, 3))) {
    if (field.number != 1)
      continue;
    auto entry = single_fields(bytes_of(field));
    auto held = read_message(bytes_of(entry.at(2))).at(0);
    std::ostringstream text;
    if (held.number == 2)
      text << double_of(held);
    else if (held.number == 3)
      text << bytes_of(held);
    else if (held.number == 4)
      text << (integer_of(held) != 0 ? "true" : "false");
    else
      unknown(held, "a setting");
    result[bytes_of(entry.at(1))] = text.str();
  }
  return result;
}

std::map<std::string, uint64_t>
read_columns(const parsed_summary_value& experiment) {
  std::map<std::string, uint64_t> result;
  for (const auto& field : read_message(hparams_field(experiment, 2)))
    if (field.number == 4) {
      auto column = single_fields(bytes_of(field));
      result[bytes_of(column.at(1))] = integer_of(column.at(4));
    }
  return result;
}

std::vector<std::string>
read_metric_tags(const parsed_summary_value& experiment) {
  std::vector<std::string> result;
  for (const auto& field : read_message(hparams_field(experiment, 2)))
    if (field.number == 5) {
      auto name = single_fields(bytes_of(single_fields(bytes_of(field)).at(1)));
      result.push_back(bytes_of(name.at(1)) + "/" + bytes_of(name.at(2)));
    }
  return result;
}

uint64_t read_status(const parsed_summary_value& end) {
  return integer_of(single_fields(hparams_field(end, 4)).at(1));
}

} // namespace caps::test
