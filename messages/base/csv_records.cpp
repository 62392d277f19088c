// Splits CSV text (RFC 4180) into records, with libcsv. A space as the
// delimiter stands for any run of spaces and tabs. It reads datasets, traces
// and the result files of runs.

#include "messages/base/csv_records.hpp"

#include "messages/base/errors.hpp"

#include <csv.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

struct csv_records::parser : csv_parser {
  explicit parser(char delimiter) {
    csv_init(this, CSV_STRICT | CSV_EMPTY_IS_NULL);
    csv_set_delim(this, static_cast<unsigned char>(delimiter));
  }

  ~parser() { csv_free(this); }
};

csv_records::csv_records(std::string_view text, std::string origin,
                         char delimiter)
  : parser_(std::make_unique<parser>(delimiter)), rest_(text),
    origin_(std::move(origin)), split_on_whitespace_(delimiter == ' ') {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (rest_.starts_with(byte_order_mark))
    rest_.remove_prefix(byte_order_mark.size());
  if (rest_.contains('\0'))
    throw data_error(fmt::format(
      "{}: contains NUL bytes; expected uncompressed UTF-8 text", origin_));
}

csv_records::~csv_records() = default;

bool csv_records::next() {
  fields_.clear();
  complete_ = false;
  auto started = false;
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
      record_line_ = lines_read_;
    }
    if (csv_parse(parser_.get(), text.data(), text.size(), on_field, on_record,
                  this)
        != text.size())
      throw data_error(fmt::format(
        "{}:{}: misplaced quote, or wrong delimiter; a field with quotes must "
        "be enclosed in quotes, with the inner ones doubled",
        origin_, record_line_));
  }
  if (started && !complete_)
    throw data_error(
      fmt::format("{}:{}: unclosed quote", origin_, record_line_));
  return complete_;
}

std::string csv_records::take_line() {
  auto is_newline = [](char c) { return c == '\n' || c == '\r'; };
  std::string result{rest_.begin(), std::ranges::find_if(rest_, is_newline)};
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
  if (data != nullptr)
    records.fields_.emplace_back(static_cast<const char*>(data), size);
  else if (!records.split_on_whitespace_)
    records.fields_.emplace_back();
}

void csv_records::on_record(int, void* self) {
  static_cast<csv_records*>(self)->complete_ = true;
}

} // namespace caps
