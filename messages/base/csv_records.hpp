#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Splits CSV text (RFC 4180) into records, with libcsv. Accepts LF, CRLF and
/// CR line endings and a UTF-8 byte order mark. Blank lines are not records,
/// and spaces around a field are removed unless they are quoted.
class csv_records {
public:
  /// @param text must outlive this object
  /// @param origin the file name, for error messages
  /// @param delimiter a space stands for any run of spaces and tabs
  /// @throws data_error if `text` is binary or UTF-16
  csv_records(std::string_view text, std::string origin, char delimiter = ',');

  ~csv_records();

  /// Advances to the next record; returns false at the end of the text.
  /// @throws data_error with file and line for a misplaced or unclosed quote
  bool next();

  const std::vector<std::string>& fields() const noexcept { return fields_; }

  /// The line on which the current record starts, from 1.
  int64_t line() const noexcept { return record_line_; }

private:
  struct parser;

  static void on_field(void* data, size_t size, void* self);
  static void on_record(int terminator, void* self);

  std::string take_line();

  std::unique_ptr<parser> parser_;
  std::string_view rest_;
  std::string origin_;
  bool split_on_whitespace_;
  std::vector<std::string> fields_;
  bool complete_ = false;
  int64_t lines_read_ = 0;
  int64_t record_line_ = 0;
};

} // namespace caps
