// A reusable prepared SQLite statement for inserting rows into a recording.
// Each `<<` binds the next column, and `put` inserts the row. Text and blobs
// are not copied, so they must live until `put`.

#include "runtime/recording/store/insert_statement.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <sqlite3.h>

namespace caps {

void insert_statement::closer::operator()(sqlite3_stmt* statement) const {
  sqlite3_finalize(statement);
}

insert_statement::insert_statement(const SQLite::Database& database,
                                   const std::string& sql) {
  sqlite3_stmt* statement = nullptr;
  auto handle = database.getHandle();
  auto code = sqlite3_prepare_v2(
    handle, sql.c_str(), static_cast<int>(sql.size()), &statement, nullptr);
  statement_.reset(statement);
  if (code != SQLITE_OK)
    throw SQLite::Exception{handle, code};
}

insert_statement& insert_statement::check(int code) {
  if (code != SQLITE_OK) {
    column_ = 0;
    throw SQLite::Exception{sqlite3_db_handle(statement_.get()), code};
  }
  return *this;
}

insert_statement& insert_statement::operator<<(int64_t value) {
  return check(sqlite3_bind_int64(statement_.get(), ++column_, value));
}

insert_statement& insert_statement::operator<<(double value) {
  return check(sqlite3_bind_double(statement_.get(), ++column_, value));
}

insert_statement& insert_statement::operator<<(const std::string& text) {
  return check(sqlite3_bind_text(statement_.get(), ++column_, text.c_str(),
                                 static_cast<int>(text.size()), SQLITE_STATIC));
}

insert_statement&
insert_statement::operator<<(std::span<const std::byte> blob) {
  // A null pointer would bind NULL instead of an empty blob.
  return check(
    sqlite3_bind_blob(statement_.get(), ++column_,
                      blob.empty() ? "" : static_cast<const void*>(blob.data()),
                      static_cast<int>(blob.size()), SQLITE_STATIC));
}

insert_statement& insert_statement::null() {
  return check(sqlite3_bind_null(statement_.get(), ++column_));
}

void insert_statement::put() {
  column_ = 0;
  auto code = sqlite3_step(statement_.get());
  auto reset = sqlite3_reset(statement_.get());
  if (code != SQLITE_DONE)
    check(reset);
}

} // namespace caps
