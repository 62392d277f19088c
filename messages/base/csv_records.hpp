#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Splits CSV text (RFC 4180) into records, with libcsv. Accepts LF, CRLF and
/// CR line endings and a UTF-8 byte order mark. Blank lines are not records,
/// and spaces around a field are removed unless they are quoted. A record has
/// at most a million fields and 64 MiB.
class csv_records {
public:
  /// @param text must outlive this object
  /// @param origin the file name, for error messages
  /// @param delimiter a space stands for any run of spaces and tabs
  /// @param first_line the line of the file on which `text` starts
  csv_records(std::string_view text, std::string origin, char delimiter = ',',
              int64_t first_line = 1);

  ~csv_records();

  /// Advances to the next record; returns false at the end of the text.
  /// @throws data_error with file and line for a misplaced or unclosed quote,
  ///   a record that is too large, and text that is binary or UTF-16
  bool next();

  /// Like `next`, but skips records whose fields hold only white space.
  bool next_filled();

  /// Whether the first field of the current record is quoted.
  bool starts_with_quote() const noexcept { return starts_with_quote_; }

  const std::vector<std::string>& fields() const noexcept { return fields_; }

  /// The line on which the current record starts, from 1.
  int64_t line() const noexcept { return record_line_; }

private:
  struct parser;

  static void on_field(void* data, size_t size, void* self);
  static void on_record(int terminator, void* self);

  std::string take_line();

  [[noreturn]] void fail(std::string_view description) const;

  std::unique_ptr<parser> parser_;
  std::string_view rest_;
  std::string origin_;
  bool split_on_whitespace_;
  std::vector<std::string> fields_;
  bool complete_ = false;
  bool starts_with_quote_ = false;
  int64_t lines_read_;
  int64_t record_line_ = 0;
};

/// Whether a field holds more than white space.
bool is_filled(const std::string& field);

} // namespace caps
