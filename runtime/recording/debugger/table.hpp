#pragma once

#include "runtime/os/json_output.hpp"

#include <string>
#include <vector>

namespace caps {

/// A table with named columns that renders as aligned text or as JSON. The
/// debugger's commands build both forms of their answers with it.
class table {
public:
  explicit table(std::vector<std::string> columns);

  /// Adds a row; @pre one value (number, text, boolean or null) per column.
  void add(std::vector<json_object> row);

  bool empty() const noexcept { return rows_.empty(); }
  size_t size() const noexcept { return rows_.size(); }

  /// Renders numbers right-aligned, strings left-aligned and null as "-",
  /// without trailing spaces. A table that is too wide for the console is split
  /// into blocks of columns.
  std::string text() const;

  /// Returns an array with one object per row.
  json_object json() const;

private:
  std::vector<std::string> columns_;
  std::vector<std::vector<json_object>> rows_;
};

} // namespace caps
