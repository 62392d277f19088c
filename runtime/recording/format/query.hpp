#pragma once

#include "messages/node_id.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

struct sqlite3_stmt;

namespace caps {

class recording_file;

/// Executes a SELECT statement on a recording and iterates over its rows.
/// SQLite failures are thrown by `recording_file::fail`: as `data_error` if the
/// file is corrupt, or as an `error` with exit code 130 if the user canceled.
class query {
public:
  query(recording_file& file, const std::string& sql);

  /// Binds the next `?` parameter.
  query& bind(int64_t value);
  query& bind(const std::string& value);

  /// Advances to the next row. Returns false at the end.
  bool next();

  /// Returns the first column of the next row; `nullopt` if there is no row, or
  /// no integer.
  std::optional<int64_t> first_integer();

  /// Returns the first column of all remaining rows, read by `number`.
  std::vector<int64_t> numbers();

  /// Reads a column of the current row by zero-based index. Returns `nullopt`
  /// for NULL or a value of another type, but `real` also accepts an integer.
  std::optional<int64_t> integer(int column);
  std::optional<double> real(int column);
  /// Like `integer`, but returns 0 instead of `nullopt`.
  int64_t number(int column) { return integer(column).value_or(0); }
  /// Reads a text or a blob; empty for NULL.
  std::string text(int column);
  /// Reads a node's id; `no_node` for NULL.
  node_id node(int column);

  bool is_null(int column);
  bool is_real(int column);
  /// Whether the column holds text or a blob.
  bool is_text(int column);

  int columns() const;
  std::string name(int column) const;

private:
  struct closer {
    void operator()(sqlite3_stmt* statement) const;
  };

  /// Calls `recording_file::fail` unless `code` is `SQLITE_OK`.
  void check(int code) const;

  recording_file& file_;
  /// A raw statement, because SQLiteCpp's per-column reference counting would
  /// dominate the read time.
  std::unique_ptr<sqlite3_stmt, closer> statement_;
  int bound_ = 0;
  bool over_ = false;
};

} // namespace caps
