// Describes how raw data becomes model input. The description is saved as JSON
// with the weights. A later run that loads them reuses it, or explains why its
// own data does not fit them.

#include "models/data/preprocessing.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "messages/base/utf8.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace caps {

namespace {

/// Arrays have no column names, so they match any table of the same width.
bool columns_match(const preprocessing& a, const preprocessing& b) {
  return a.columns.empty() || b.columns.empty() || a.columns == b.columns;
}

/// Whether two class lists agree. Plain indices ("0", "1", ...) match any
/// names.
bool classes_match(const std::vector<std::string>& a,
                   const std::vector<std::string>& b) {
  auto indices = index_names(std::ssize(a));
  return a.size() == b.size() && (a == b || a == indices || b == indices);
}

} // namespace

void preprocessing::reuse_statistics(const preprocessing* saved) {
  if (saved != nullptr && saved->divisor == divisor
      && saved->statistics.size() == statistics.size()
      && columns_match(*saved, *this))
    statistics = saved->statistics;
}

std::string preprocessing::json(const std::string& origin) const {
  auto has_valid_names = [](const column_encoding& column) {
    return is_utf8(column.name)
           && std::ranges::all_of(column.categories, is_utf8);
  };
  if (!std::ranges::all_of(class_names, is_utf8)
      || !std::ranges::all_of(columns, has_valid_names))
    throw data_error(fmt::format("{}: a class, column or category name is not "
                                 "valid UTF-8; convert the data to UTF-8",
                                 origin));
  nlohmann::json result{{"divisor", divisor},
                        {"mean", nlohmann::json::array()},
                        {"std", nlohmann::json::array()},
                        {"class_names", class_names},
                        {"columns", nlohmann::json::array()}};
  for (const auto& channel : statistics) {
    result["mean"].push_back(channel.mean);
    result["std"].push_back(channel.deviation);
  }
  for (const auto& column : columns)
    result["columns"].push_back({{"name", column.name},
                                 {"categories", column.categories},
                                 {"fill", column.fill}});
  if (vocabulary.size > 0)
    result["vocabulary"] = {{"kind", vocabulary.kind},
                            {"size", vocabulary.size},
                            {"characters", vocabulary.characters}};
  return result.dump();
}

preprocessing preprocessing::parse(const std::string& text,
                                   const std::string& origin) {
  auto malformed = [&](std::string_view reason) {
    return data_error(
      fmt::format("{}: malformed preprocessing metadata: {}", origin, reason));
  };
  try {
    auto object = nlohmann::json::parse(text);
    preprocessing result;
    object.at("divisor").get_to(result.divisor);
    object.at("class_names").get_to(result.class_names);
    for (size_t i = 0; i < object.at("mean").size(); ++i) {
      auto& channel = result.statistics.emplace_back();
      object.at("mean").at(i).get_to(channel.mean);
      if (object.at("std").at(i).get_to(channel.deviation) <= 0)
        throw malformed("std must be positive");
    }
    for (const auto& column : object.at("columns")) {
      auto& encoding = result.columns.emplace_back();
      column.at("name").get_to(encoding.name);
      column.at("categories").get_to(encoding.categories);
      column.at("fill").get_to(encoding.fill);
    }
    if (auto tokens = object.find("vocabulary"); tokens != object.end()) {
      tokens->at("kind").get_to(result.vocabulary.kind);
      tokens->at("size").get_to(result.vocabulary.size);
      tokens->at("characters").get_to(result.vocabulary.characters);
    }
    return result;
  } catch (const nlohmann::json::exception& e) {
    throw malformed(e.what());
  }
}

std::vector<std::string> index_names(int64_t count) {
  std::vector<std::string> result;
  for (int64_t i = 0; i < count; ++i)
    result.push_back(std::to_string(i));
  return result;
}

std::string column_list(const preprocessing& preprocessing) {
  std::vector<std::string> names;
  for (const auto& column : preprocessing.columns)
    names.push_back(column.name
                    + (column.categories.empty() ? "" : " (categorical)"));
  return name_list(names, 20);
}

std::string preprocessing_mismatch(const preprocessing& saved,
                                   const preprocessing& actual) {
  if (saved.vocabulary != actual.vocabulary)
    return fmt::format(
      "trained on a vocabulary of {} {}, but the data has {} {}",
      saved.vocabulary.size, saved.vocabulary.kind, actual.vocabulary.size,
      actual.vocabulary.kind);
  if (!columns_match(saved, actual))
    return fmt::format("trained on the columns {}, but the data has {}",
                       column_list(saved), column_list(actual));
  if (!classes_match(saved.class_names, actual.class_names))
    return fmt::format("trained on the classes {}, but the data has {}",
                       name_list(saved.class_names),
                       name_list(actual.class_names));
  if (saved.divisor != actual.divisor)
    return fmt::format("trained on values divided by {}, but this dtype is "
                       "divided by {}",
                       saved.divisor, actual.divisor);
  if (saved.statistics != actual.statistics)
    return "trained with a different mean or standard deviation; remove "
           "data.mean and data.std to use the saved ones";
  return {};
}

} // namespace caps
