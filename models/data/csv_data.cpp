// The `csv` dataset: one label column, and numeric or categorical features.
// This file finds the CSV files and orders the loading steps, and `table_split`
// interprets each file. If the initial weights were saved with a column
// encoding that fits (`source.saved`), it is reused.

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/name_list.hpp"
#include "models/data/factories.hpp"
#include "models/data/partition.hpp"
#include "models/data/table_split.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace caps {

namespace {

class csv_factory final : public dataset_factory {
public:
  void describe(option_visitor& visitor) override {
    table_.describe(visitor);
    options_.describe(visitor);
    if (table_.regression)
      visitor.mark_conflicting("classes", "regression has no classes");
  }

  dataset_pair make(const data_source& source) const override {
    table_.check();
    raw_data data;
    auto files = find_files(source.path, data.notes);
    table_split train{files.front(), table_, source.dtype, /*train=*/nullptr,
                      data};
    train.require_clients(); // only if `data.client_id` names a column
    std::optional<table_split> test;
    if (files.size() > 1)
      test.emplace(files.back(), table_, source.dtype, &train, data);
    // Labels come first, because the split needs the number of rows and their
    // clients.
    data.integer_labels = !table_.regression && train.has_numeric_labels()
                          && (!test || test->has_numeric_labels());
    check_spellings(train, test ? &*test : nullptr, data, source);
    data.train = train.read_labels(data.integer_labels, source.saved.get());
    if (test)
      data.test = test->read_labels(data.integer_labels, source.saved.get());
    // Categories and fill values must come from training rows only, so split
    // before encoding. `make_file_datasets` draws the same split again from the
    // seed.
    auto rows = split_samples(data, options_, source);
    data.columns = source.saved != nullptr && train.fits(source.saved->columns)
                     ? source.saved->columns
                     : train.fit(rows_to_fit(rows, options_, source));
    data.train.samples = train.encode(data.columns);
    if (test)
      data.test->samples = test->encode(data.columns);
    return make_file_datasets(std::move(data), options_, source);
  }

  dataset_pair make_split(const data_source& source,
                          const std::string& split) const override {
    table_.check();
    std::filesystem::path file{source.path};
    if (std::error_code ignored; std::filesystem::is_directory(file, ignored))
      file /= split + ".csv";
    raw_data data;
    table_split table{file.string(), table_, source.dtype, /*train=*/nullptr,
                      data};
    if (split == "test") // a node's own file needs no ids
      table.require_clients();
    data.integer_labels = !table_.regression && table.has_numeric_labels();
    check_spellings(table, /*test=*/nullptr, data, source);
    data.train = table.read_labels(data.integer_labels, source.saved.get());
    data.columns = source.saved != nullptr && table.fits(source.saved->columns)
                     ? source.saved->columns
                     : table.fit(all_samples(std::ssize(data.train)));
    data.train.samples = table.encode(data.columns);
    return make_file_split(std::move(data), options_, source);
  }

private:
  void check_spellings(const table_split& train, const table_split* test,
                       const raw_data& data, const data_source& source) const {
    if (!table_.regression && !data.integer_labels)
      train.check_label_spellings(test, options_.classes, source.saved.get());
    train.check_category_spellings(test, source.saved.get());
  }

  /// The training file, followed by the test file if there is one.
  static std::vector<std::string> find_files(const std::filesystem::path& path,
                                             std::vector<std::string>& notes) {
    if (path.empty())
      throw input_error("data.path: is not set, expected a CSV file, or a "
                        "folder with train.csv and test.csv");
    std::error_code ignored;
    if (!std::filesystem::is_directory(path, ignored))
      return {path.string()};
    std::vector<std::string> skipped;
    for (const auto& entry : folder_entries(path))
      if (auto name = entry.filename();
          name != "train.csv" && name != "test.csv")
        skipped.push_back(name.string());
    if (!skipped.empty())
      notes.push_back(
        fmt::format("{}: skipped {}; only train.csv and test.csv are read",
                    path.string(), name_list(skipped)));
    return {(path / "train.csv").string(), (path / "test.csv").string()};
  }

  table_options table_;
  file_data_options options_;
};

} // namespace

std::unique_ptr<dataset_factory> make_csv_factory() {
  return std::make_unique<csv_factory>();
}

} // namespace caps
