// Helpers for errors about unknown names, such as that of a model or protocol:
// finds the closest valid name for "did you mean", and joins lists of names.

#include "messages/base/registry.hpp"

#include <numeric>

namespace caps {

namespace {

/// Counts insertions, deletions, substitutions and adjacent transpositions.
size_t edit_distance(std::string_view a, std::string_view b) {
  // row[j] is the distance from the current prefix of `a` to the first j
  // letters of `b`. Transpositions need the two previous rows.
  std::vector<size_t> before, last, row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 0; i < a.size(); ++i) {
    before = std::move(last);
    last = row;
    row[0] = i + 1;
    for (size_t j = 0; j < b.size(); ++j) {
      auto change = last[j] + (a[i] == b[j] ? 0 : 1);
      row[j + 1] = std::min({change, row[j] + 1, last[j + 1] + 1});
      if (i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j])
        row[j + 1] = std::min(row[j + 1], before[j - 1] + 1);
    }
  }
  return row.back();
}

} // namespace

std::string nearest(std::string_view word,
                    const std::vector<std::string>& valid_names) {
  std::string result;
  // Allow one edit per three letters, and at least one: "topolgy" finds
  // "topology", but "top" does not.
  auto best = std::max<size_t>(word.size() / 3, 1) + 1;
  for (const auto& candidate : valid_names) {
    auto distance = edit_distance(word, candidate);
    if (distance < best) {
      best = distance;
      result = candidate;
    }
  }
  return result;
}

std::string join(const std::vector<std::string>& words,
                 std::string_view separator) {
  std::string result;
  for (const auto& word : words) {
    if (!result.empty())
      result += separator;
    result += word;
  }
  return result;
}

} // namespace caps
