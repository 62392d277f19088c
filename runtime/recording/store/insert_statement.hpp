#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

struct sqlite3_stmt;

namespace SQLite {
class Database;
} // namespace SQLite

namespace caps {

/// A reusable prepared SQLite statement for inserting rows. `statement << a <<
/// b` binds the columns of the next row, and `put` writes it. Strings and blobs
/// are not copied and must stay valid until then. All functions throw
/// `SQLite::Exception` on failure.
///
/// Avoids the per-column reference counting of SQLiteCpp's statements.
class insert_statement {
public:
  insert_statement(const SQLite::Database& database, const std::string& sql);

  insert_statement& operator<<(int32_t value) {
    return *this << int64_t{value};
  }
  insert_statement& operator<<(int64_t value);
  insert_statement& operator<<(double value);
  insert_statement& operator<<(const std::string& text);
  insert_statement& operator<<(std::span<const std::byte> blob);

  /// Binds NULL for `nullopt`.
  template <class T>
  insert_statement& operator<<(const std::optional<T>& value) {
    return value ? *this << *value : null();
  }

  void put();

private:
  struct closer {
    void operator()(sqlite3_stmt* statement) const;
  };

  insert_statement& null();
  insert_statement& check(int code);

  std::unique_ptr<sqlite3_stmt, closer> statement_;
  int column_ = 0;
};

} // namespace caps
