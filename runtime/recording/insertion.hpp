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

/// Puts rows into a table, one after the other: `insertion << a << b` gives the
/// columns of the next, and `put` writes it. Texts and bytes are not copied,
/// and must stay until then. Functions throw `SQLite::Exception`.
///
/// (SQLiteCpp's own statements count references for each column.)
class insertion {
public:
  insertion(const SQLite::Database& database, const std::string& sql);

  insertion& operator<<(int32_t x) { return *this << int64_t{x}; }
  insertion& operator<<(int64_t x);
  insertion& operator<<(double x);
  insertion& operator<<(const std::string& x);
  insertion& operator<<(std::span<const std::byte> x);

  /// NULL for nothing.
  template <class T>
  insertion& operator<<(const std::optional<T>& x) {
    return x ? *this << *x : null();
  }

  void put();

private:
  struct closer {
    void operator()(sqlite3_stmt* x) const;
  };

  insertion& null();
  insertion& check(int code);

  std::unique_ptr<sqlite3_stmt, closer> statement_;
  int column_ = 0;
};

} // namespace caps
