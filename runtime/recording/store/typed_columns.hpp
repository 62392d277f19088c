#pragma once

#include "messages/fwd.hpp"
#include "models/base/errors.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

namespace caps {

/// Reads the columns of a recording row in order and checks their types. A type
/// mismatch indicates a damaged file and throws `data_error`.
class typed_columns {
public:
  typed_columns(query& row, const std::string& path, const char* table)
    : row_(row), path_(path), table_(table) {}

  int64_t integer() {
    auto x = row_.integer(next_);
    if (!x)
      fail();
    ++next_;
    return *x;
  }

  node_id node() {
    auto x = integer();
    if (x < no_node || x > std::numeric_limits<node_id>::max())
      fail();
    return static_cast<node_id>(x);
  }

  std::optional<int64_t> integer_or_null() {
    auto x = row_.integer(next_);
    if (!x && !row_.is_null(next_))
      fail();
    ++next_;
    return x;
  }

  std::optional<double> real_or_null() {
    if (row_.is_real(next_))
      return row_.real(next_++);
    if (!row_.is_null(next_))
      fail();
    ++next_;
    return std::nullopt;
  }

  std::string text() {
    if (!row_.is_text(next_))
      fail();
    return row_.text(next_++);
  }

private:
  [[noreturn]] void fail() {
    auto number = next_ > 0 ? fmt::format(" {}", row_.integer(0).value_or(0))
                            : std::string{};
    throw data_error(
      fmt::format("{}: damaged: {}{}: column {} has the wrong type", path_,
                  table_, number, row_.name(next_)));
  }

  query& row_;
  const std::string& path_;
  const char* table_;
  int next_ = 0;
};

} // namespace caps
