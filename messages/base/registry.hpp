#pragma once

#include "messages/base/errors.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Returns the known word with the smallest edit distance to `word`, or an
/// empty string if none is a plausible correction.
std::string nearest(std::string_view word,
                    const std::vector<std::string>& valid_names);

/// Joins `words` with `separator`.
std::string join(const std::vector<std::string>& words,
                 std::string_view separator = ", ");

/// Maps names to factories for one kind of component, such as models, datasets
/// or protocols. Built-in entries come from one explicit table per kind, and
/// others from plugins. There is no static self-registration.
template <class Factory>
class registry {
public:
  struct entry {
    std::string name;
    /// One-line description, with the source paper or implementation.
    std::string doc;
    std::function<std::unique_ptr<Factory>()> factory;
  };

  /// `kind` names the component in messages: "model", "protocol".
  explicit registry(std::string kind) : kind_(std::move(kind)) {}

  /// Adds an entry; throws `input_error` when the name is taken.
  void add(entry added) {
    if (find(added.name) != nullptr)
      throw input_error(kind_ + " '" + added.name + "' is registered twice");
    entries_.push_back(std::move(added));
  }

  /// Returns the entry or nullptr.
  const entry* find(std::string_view name) const {
    auto i = std::ranges::find(entries_, name, &entry::name);
    return i == entries_.end() ? nullptr : &*i;
  }

  /// Returns the entry; throws `input_error` listing the known names.
  const entry& at(std::string_view name) const {
    if (auto found = find(name))
      return *found;
    auto valid_names = names();
    auto close = nearest(name, valid_names);
    throw input_error(
      "unknown " + kind_ + " '" + std::string{name} + "'"
      + (close.empty() ? "" : " (did you mean '" + close + "'?)")
      + "; known: " + join(valid_names));
  }

  const std::string& kind() const noexcept { return kind_; }

  /// All entries in the order they were added.
  const std::vector<entry>& entries() const noexcept { return entries_; }

  std::vector<std::string> names() const {
    std::vector<std::string> result;
    for (const auto& known : entries_)
      result.push_back(known.name);
    return result;
  }

private:
  std::string kind_;
  std::vector<entry> entries_;
};

} // namespace caps
