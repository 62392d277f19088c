// Splits CSV text (RFC 4180) into records, with libcsv. A space as the
// delimiter stands for any run of spaces and tabs. It reads datasets, traces
// and the result files of runs.

#include "messages/base/csv_records.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/unicode_text.hpp"

#include <csv.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Limits of one record. They bound the memory that a wrong file takes.
constexpr size_t record_fields_max = 1'000'000;
constexpr size_t record_bytes_max = size_t{64} << 20;

} // namespace

struct csv_records::parser : csv_parser {
  explicit parser(char delimiter) {
    csv_init(this, CSV_STRICT | CSV_EMPTY_IS_NULL);
    csv_set_delim(this, static_cast<unsigned char>(delimiter));
    csv_set_blk_size(this, 65536); // the buffer of a field grows in such steps
  }

  ~parser() { csv_free(this); }
};

csv_records::csv_records(std::string_view text, std::string origin,
                         char delimiter, int64_t first_line)
  : parser_(std::make_unique<parser>(delimiter)), rest_(text),
    origin_(std::move(origin)), split_on_whitespace_(delimiter == ' '),
    lines_read_(first_line - 1) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (rest_.starts_with(byte_order_mark))
    rest_.remove_prefix(byte_order_mark.size());
}

csv_records::~csv_records() = default;

bool csv_records::next() {
  fields_.clear();
  complete_ = false;
  auto started = false;
  size_t bytes = 0;
  // libcsv has no line numbers, so it is fed one line at a time.
  while (!complete_ && !rest_.empty()) {
    auto text = take_line();
    if (!started) {
      auto is_blank = [this](char c) {
        auto separates = c == csv_get_delim(parser_.get());
        return c == ' ' || c == '\n' || (c == '\t' && !separates);
      };
      if (std::ranges::all_of(text, is_blank))
        continue;
      started = true;
      starts_with_quote_ = text.starts_with('"');
      record_line_ = lines_read_;
    }
    if (text.contains('\0'))
      throw data_error(fmt::format(
        "{}: contains NUL bytes; expected uncompressed UTF-8 text", origin_));
    if ((bytes += text.size()) > record_bytes_max)
      fail(fmt::format(
        "a row may have at most {} MiB; check for an unclosed quote",
        record_bytes_max >> 20));
    if (csv_parse(parser_.get(), text.data(), text.size(), on_field, on_record,
                  this)
        != text.size())
      fail("misplaced quote, or wrong delimiter; a field with quotes must be "
           "enclosed in quotes, with the inner ones doubled");
    if (fields_.size() > record_fields_max)
      fail(fmt::format("a row may have at most {} fields", record_fields_max));
  }
  if (started && !complete_)
    fail("unclosed quote");
  return complete_;
}

bool csv_records::next_filled() {
  while (next())
    if (std::ranges::any_of(fields_, is_filled))
      return true;
  return false;
}

bool is_filled(const std::string& field) {
  return !without_outer_spaces(field).empty();
}

void csv_records::fail(std::string_view description) const {
  throw data_error(
    fmt::format("{}:{}: {}", origin_, record_line_, description));
}

std::string csv_records::take_line() {
  auto is_newline = [](char c) { return c == '\n' || c == '\r'; };
  // A longer line is refused, so its end does not matter.
  auto start = rest_.substr(0, record_bytes_max);
  std::string result{start.begin(), std::ranges::find_if(start, is_newline)};
  rest_.remove_prefix(result.size());
  if (!rest_.empty())
    rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
  ++lines_read_;
  if (split_on_whitespace_)
    std::ranges::replace(result, '\t', ' ');
  result += '\n';
  return result;
}

void csv_records::on_field(void* data, size_t size, void* self) {
  auto& records = *static_cast<csv_records*>(self);
  if (records.fields_.size() > record_fields_max)
    return; // `next` throws, because an exception must not pass through C
  if (data != nullptr)
    records.fields_.emplace_back(static_cast<const char*>(data), size);
  else if (!records.split_on_whitespace_)
    records.fields_.emplace_back();
}

void csv_records::on_record(int, void* self) {
  static_cast<csv_records*>(self)->complete_ = true;
}

} // namespace caps
