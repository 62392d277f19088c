// A rectangular CSV file in memory, as text. It is the first step in loading a
// CSV dataset. Columns are named as in pandas: "0", "1", ... without a header,
// and "Unnamed: 3" for an empty header field.

#include "messages/base/csv_table.hpp"

#include "messages/base/csv_records.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/mapped_file.hpp"
#include "messages/base/name_list.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace caps {

csv_table::csv_table(const std::string& path, char delimiter, bool header)
  : path_(path) {
  mapped_file file{path};
  csv_records records{
    {reinterpret_cast<const char*>(file.bytes().data()), file.bytes().size()},
    path,
    delimiter};
  if (!records.next())
    throw data_error(fmt::format("{}: the file is empty", path));
  if (records.fields().size() < 2)
    throw data_error(fmt::format("{}:{}: has 1 column, expected features and a "
                                 "label; check data.delimiter",
                                 path, records.line()));
  std::set<std::string> seen;
  for (auto name : records.fields()) {
    if (!header || name.empty())
      name = fmt::format("{}{}", header ? unnamed_prefix : "", columns_.size());
    if (!seen.insert(name).second)
      throw data_error(fmt::format("{}:{}: duplicate column name '{}'; if this "
                                   "line is data, set data.header = false",
                                   path, records.line(), name));
    columns_.push_back(std::move(name));
  }
  for (auto more = !header || records.next(); more; more = records.next()) {
    if (records.fields().size() != columns_.size())
      throw data_error(fmt::format(
        "{}:{}: has {} fields, expected {} as in the first line", path,
        records.line(), records.fields().size(), columns_.size()));
    for (const auto& field : records.fields()) {
      text_ += field;
      offsets_.push_back(text_.size());
    }
    lines_.push_back(records.line());
  }
}

size_t csv_table::column(const std::string& name) const {
  auto found = std::ranges::find(columns_, name);
  if (found == columns_.end())
    throw data_error(fmt::format("{}: has no column '{}'; it has {}", path_,
                                 name, name_list(columns_, 30)));
  return static_cast<size_t>(found - columns_.begin());
}

void csv_table::fail(size_t row, size_t column,
                     const std::string& description) const {
  throw data_error(fmt::format("{}:{}: {}: {}", path_, line(row),
                               columns_[column], description));
}

} // namespace caps
