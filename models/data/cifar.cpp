// CIFAR-10 and CIFAR-100 in the binary layout (Krizhevsky 2009): records of
// one or two label bytes and the red, green and blue planes, row by row.

#include "messages/base/errors.hpp"
#include "models/data/byte_source.hpp"
#include "models/data/data_search.hpp"
#include "models/data/factories.hpp"
#include "models/data/image_dataset.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

constexpr int64_t cifar_channels = 3;
constexpr int64_t side = 32;
constexpr int64_t pixel_bytes = cifar_channels * side * side;

/// One of the label bytes of a record.
struct label_kind {
  std::string name;
  int64_t classes;
};

/// The files and the record format of CIFAR-10 or CIFAR-100.
struct cifar_layout {
  dataset_search search;
  /// The bytes before the pixels, in order.
  std::vector<label_kind> labels;
  std::vector<std::string> class_names;
  std::vector<std::string> train_files;
  std::string test_file;
  /// Records per file in the official dataset.
  int64_t train_records;
  int64_t test_records;

  int64_t record_bytes() const { return std::ssize(labels) + pixel_bytes; }
};

/// Returns the number of records; throws `data_error` if the last is
/// incomplete.
int64_t count_records(const byte_source& source, const cifar_layout& layout) {
  auto size = source.file_size();
  auto record = layout.record_bytes();
  if (size == 0 || size % record != 0)
    throw data_error(fmt::format(
      "'{}' is truncated or not a {} file: its size, {} bytes, is not a "
      "positive multiple of {}; record {} ends early at byte {}",
      source.path(), layout.search.dataset, size, record, size / record, size));
  return size / record;
}

/// Appends the records of a file, with the label of kind `label`.
void append_records(image_set& images, byte_source& source, int64_t count,
                    const cifar_layout& layout, size_t label) {
  std::vector<uint8_t> record(static_cast<size_t>(layout.record_bytes()));
  for (int64_t i = 0; i < count; ++i) {
    source.read(record, "a record");
    for (size_t k = 0; k < layout.labels.size(); ++k)
      if (record[k] >= layout.labels[k].classes)
        throw data_error(fmt::format(
          "'{}' has {} label {} at byte {}, expected 0 to {}", source.path(),
          layout.labels[k].name, record[k],
          source.position() - layout.record_bytes() + static_cast<int64_t>(k),
          layout.labels[k].classes - 1));
    images.labels.push_back(record[label]);
    images.pixels.insert(images.pixels.end(), record.end() - pixel_bytes,
                         record.end());
  }
  source.expect_end();
}

image_set load(const data_directory& folder, const cifar_layout& layout,
               const std::vector<std::string>& files, int64_t published_records,
               size_t label) {
  image_set result{
    cifar_channels, side, side, layout.labels[label].classes, {}, {}};
  auto files_left = static_cast<int64_t>(files.size());
  for (const auto& name : files) {
    byte_source source{require_file(folder.path, {name})};
    auto count = count_records(source, layout);
    // A file that the search has found must be the official one. A directory
    // that the user has named may hold a subset.
    if (!folder.chosen && count != published_records)
      throw data_error(fmt::format(
        "'{}' has {} images, but the official {} file has {}; set data.path to "
        "its directory to use it anyway",
        source.path(), count, layout.search.dataset, published_records));
    // The other files are most likely of the same size.
    auto expected = static_cast<size_t>(result.size() + files_left * count);
    result.labels.reserve(expected);
    result.pixels.reserve(expected * pixel_bytes);
    append_records(result, source, count, layout, label);
    --files_left;
  }
  return result;
}

dataset_pair load(const data_source& source, const cifar_layout& layout,
                  size_t label) {
  auto folder = find_data(source, layout.search);
  auto train
    = load(folder, layout, layout.train_files, layout.train_records, label);
  auto test
    = load(folder, layout, {layout.test_file}, layout.test_records, label);
  return make_image_datasets(std::move(train), std::move(test),
                             source.saved.get(), layout.class_names);
}

class cifar10_factory : public dataset_factory {
public:
  dataset_pair make(const data_source& source) const override {
    cifar_layout layout;
    layout.search
      = {"CIFAR-10", "cifar10", {"cifar-10-batches-bin"}, {"data_batch_1.bin"}};
    layout.labels = {{"class", 10}};
    layout.class_names = {"airplane", "automobile", "bird",  "cat",  "deer",
                          "dog",      "frog",       "horse", "ship", "truck"};
    for (int i = 1; i <= 5; ++i)
      layout.train_files.push_back(fmt::format("data_batch_{}.bin", i));
    layout.test_file = "test_batch.bin";
    layout.train_records = 10'000;
    layout.test_records = 10'000;
    return load(source, layout, 0);
  }
};

class cifar100_factory : public dataset_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice("labels", labels_, {"fine", "coarse"},
                   "label set: 100 fine classes or 20 coarse superclasses");
  }

  dataset_pair make(const data_source& source) const override {
    cifar_layout layout;
    layout.search
      = {"CIFAR-100", "cifar100", {"cifar-100-binary"}, {"train.bin"}};
    layout.labels = {{"coarse", 20}, {"fine", 100}};
    layout.train_files = {"train.bin"};
    layout.test_file = "test.bin";
    layout.train_records = 50'000;
    layout.test_records = 10'000;
    return load(source, layout, labels_ == "coarse" ? 0 : 1);
  }

private:
  std::string labels_ = "fine";
};

} // namespace

std::unique_ptr<dataset_factory> make_cifar10_factory() {
  return std::make_unique<cifar10_factory>();
}

std::unique_ptr<dataset_factory> make_cifar100_factory() {
  return std::make_unique<cifar100_factory>();
}

} // namespace caps
