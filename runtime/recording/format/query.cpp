// Executes a SELECT statement on a recording and iterates over its rows.

#include "runtime/recording/format/query.hpp"

#include "runtime/recording/format/recording_file.hpp"

#include <SQLiteCpp/Exception.h>
#include <sqlite3.h>

namespace caps {

void query::closer::operator()(sqlite3_stmt* statement) const {
  sqlite3_finalize(statement);
}

void query::check(int code) const {
  if (code != SQLITE_OK)
    file_.fail(SQLite::Exception{file_.connection().getHandle(), code});
}

query::query(recording_file& file, const std::string& sql) : file_(file) {
  sqlite3_stmt* statement = nullptr;
  check(sqlite3_prepare_v2(file.connection().getHandle(), sql.c_str(),
                           static_cast<int>(sql.size()), &statement, nullptr));
  statement_.reset(statement);
}

query& query::bind(int64_t value) {
  check(sqlite3_bind_int64(statement_.get(), ++bound_, value));
  return *this;
}

query& query::bind(const std::string& value) {
  check(sqlite3_bind_text(statement_.get(), ++bound_, value.c_str(),
                          static_cast<int>(value.size()), SQLITE_TRANSIENT));
  return *this;
}

bool query::next() {
  if (over_)
    return false; // another step would restart the query
  auto code = sqlite3_step(statement_.get());
  if (code == SQLITE_ROW)
    return true;
  over_ = true;
  if (code != SQLITE_DONE)
    check(code);
  return false;
}

std::optional<int64_t> query::first_integer() {
  return next() ? integer(0) : std::nullopt;
}

std::vector<int64_t> query::numbers() {
  std::vector<int64_t> result;
  while (next())
    result.push_back(number(0));
  return result;
}

/// Fetches the value once for both its type and its content. SQLite allows that
/// because a single thread owns the connection.
std::optional<int64_t> query::integer(int column) {
  auto value = sqlite3_column_value(statement_.get(), column);
  if (sqlite3_value_type(value) != SQLITE_INTEGER)
    return std::nullopt;
  return sqlite3_value_int64(value);
}

node_id query::node(int column) {
  return static_cast<node_id>(integer(column).value_or(no_node));
}

std::optional<double> query::real(int column) {
  auto value = sqlite3_column_value(statement_.get(), column);
  auto type = sqlite3_value_type(value);
  if (type != SQLITE_INTEGER && type != SQLITE_FLOAT)
    return std::nullopt;
  return sqlite3_value_double(value);
}

std::string query::text(int column) {
  // Fetch the data before its size, which depends on the encoding.
  auto bytes = sqlite3_column_blob(statement_.get(), column);
  auto size = sqlite3_column_bytes(statement_.get(), column);
  if (size == 0)
    return {};
  return {static_cast<const char*>(bytes), static_cast<size_t>(size)};
}

bool query::is_null(int column) {
  return sqlite3_column_type(statement_.get(), column) == SQLITE_NULL;
}

bool query::is_real(int column) {
  return sqlite3_column_type(statement_.get(), column) == SQLITE_FLOAT;
}

bool query::is_text(int column) {
  auto type = sqlite3_column_type(statement_.get(), column);
  return type == SQLITE_TEXT || type == SQLITE_BLOB;
}

int query::columns() const {
  return sqlite3_column_count(statement_.get());
}

std::string query::name(int column) const {
  return sqlite3_column_name(statement_.get(), column);
}

} // namespace caps
