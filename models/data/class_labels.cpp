// Maps the labels in a user's data to class indices, the positions of the
// model's logits. `source.saved` is the preprocessing that was stored with the
// initial weights. Its class order is kept if it covers the data.

#include "models/data/class_labels.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

namespace caps {

namespace {

using label_set = std::set<std::string>;

label_set labels_at(const labeled_samples& samples,
                    const std::vector<int64_t>& rows) {
  label_set result;
  for (auto row : rows)
    result.insert(samples.labels[static_cast<size_t>(row)]);
  return result;
}

std::vector<std::string> only_in_first(const label_set& a, const label_set& b) {
  std::vector<std::string> result;
  std::ranges::set_difference(a, b, std::back_inserter(result));
  return result;
}

void check_label_range(const labeled_samples& samples, int64_t count) {
  for (size_t i = 0; i < samples.labels.size(); ++i)
    if (auto label = std::stoll(samples.labels[i]); label < 0 || label >= count)
      throw data_error(
        fmt::format("{}: sample {} has label {}, expected 0 to {}",
                    samples.samples->numbers().origin, i, label, count - 1));
}

/// Returns the label of each class index. `count` is `data.classes`, or 0.
std::vector<std::string> order_classes(const raw_data& data,
                                       const label_set& labels, int64_t count,
                                       const std::string& origin) {
  std::vector<std::string> names{labels.begin(), labels.end()};
  if (!data.integer_labels) {
    if (count > 0 && count != std::ssize(names))
      throw input_error(fmt::format("data.classes: is {}, but {} has {} named "
                                    "classes; leave it out",
                                    count, origin, names.size()));
    return names;
  }
  // Sort integers by value. If they do not start at 0, as in {1, 2} or {-1, 1},
  // number them consecutively, unless `data.classes` is set.
  std::ranges::sort(names, {}, [](const auto& x) { return std::stoll(x); });
  if (count == 0 && names.front() != "0")
    return names;
  // Otherwise each label is its own index, even if some indices never occur.
  int64_t last = count > 0 ? count - 1 : std::stoll(names.back());
  if (last >= classes_max)
    throw data_error(fmt::format("{}: class index {} is too large; for "
                                 "regression set data.regression = true",
                                 origin, last));
  check_label_range(data.train, last + 1);
  if (data.test)
    check_label_range(*data.test, last + 1);
  return index_names(last + 1);
}

bool covers_labels(const std::vector<std::string>& names,
                   const label_set& labels, int64_t count) {
  return (count == 0 || count == std::ssize(names))
         && only_in_first(labels, {names.begin(), names.end()}).empty();
}

} // namespace

std::vector<std::string> fit_classes(raw_data& data, const split_rows& rows,
                                     int64_t class_count,
                                     const data_source& source) {
  auto train = labels_at(data.train, rows.train);
  auto test = labels_at(data.test ? *data.test : data.train, rows.test);
  auto all = train;
  all.insert(test.begin(), test.end());
  // Loaded weights fix the meaning of each logit, so keep their order if
  // possible.
  auto reuse = source.saved != nullptr
               && covers_labels(source.saved->class_names, all, class_count);
  // A label that only the user's test file has is probably a mistake. In a
  // random holdout it can happen by chance, which gets a note below.
  auto unseen = only_in_first(test, train);
  if (data.test && !unseen.empty() && !reuse && class_count == 0)
    throw data_error(fmt::format(
      "{}: the labels {} do not occur in the training split, which has {}; "
      "correct them, or set data.classes if this is intended",
      data.test->samples->numbers().origin, name_list(unseen),
      name_list({train.begin(), train.end()})));
  auto names = reuse ? source.saved->class_names
                     : order_classes(data, all, class_count, source.path);
  auto warn = [&](const std::string& text) {
    data.warnings.push_back(fmt::format("{}: {}", source.path, text));
  };
  if (auto absent = only_in_first({names.begin(), names.end()}, train);
      !absent.empty())
    data.notes.push_back(
      source.path + ": classes without training samples: " + name_list(absent));
  if (auto absent = only_in_first(train, test); !absent.empty())
    data.notes.push_back(
      source.path + ": classes without test samples: " + name_list(absent));
  if (names.size() == 1)
    warn("there is only one class, so every prediction is correct");
  // The heuristic of scikit-learn's type_of_target.
  if (rows.train.size() > 20 && train.size() > rows.train.size() / 2)
    warn(fmt::format("{} classes for {} training samples; if the labels are "
                     "regression targets, set data.regression = true",
                     train.size(), rows.train.size()));
  return names;
}

std::vector<std::string> fit_split_classes(const raw_data& data,
                                           int64_t class_count,
                                           const data_source& source) {
  label_set labels{data.train.labels.begin(), data.train.labels.end()};
  if (source.saved != nullptr
      && covers_labels(source.saved->class_names, labels, class_count))
    return source.saved->class_names;
  return order_classes(data, labels, class_count, source.path);
}

sample_targets encode_targets(const labeled_samples& samples,
                              const std::vector<std::string>& class_names) {
  std::map<std::string_view, int64_t> index;
  for (size_t i = 0; i < class_names.size(); ++i)
    index.emplace(class_names[i], static_cast<int64_t>(i));
  sample_targets result{{}, samples.targets, std::ssize(class_names)};
  for (const auto& label : samples.labels)
    result.classes.push_back(index.at(label));
  return result;
}

} // namespace caps
