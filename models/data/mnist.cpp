// MNIST and the datasets that share its layout: four IDX files. A directory
// that the user has named (`folder.chosen`) may hold any such data. Files that
// the search has found must look like the official ones.

#include "messages/base/errors.hpp"
#include "models/data/data_search.hpp"
#include "models/data/factories.hpp"
#include "models/data/idx.hpp"
#include "models/data/published_data.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

constexpr int64_t mnist_classes = 10;

/// Name and official shape of one of the four files.
struct part {
  std::string name;
  std::vector<int64_t> extents;
  /// CRC-32 of the decompressed file in Fashion-MNIST.
  uint32_t fashion_checksum;
};

const part train_images{
  "train-images-idx3-ubyte", {60'000, 28, 28}, 0xb4f29f28u};
const part train_labels{"train-labels-idx1-ubyte", {60'000}, 0x741a4657u};
const part test_images{"t10k-images-idx3-ubyte", {10'000, 28, 28}, 0x678fe0b1u};
const part test_labels{"t10k-labels-idx1-ubyte", {10'000}, 0x80142c1fu};

/// Returns the name variants of a file: with or without ".gz", and with a dot
/// before "idx" as some extractors write it.
std::vector<std::string> names_of(const part& file) {
  auto dotted = file.name;
  dotted[dotted.rfind("-idx")] = '.';
  return {file.name + ".gz", file.name, dotted + ".gz", dotted};
}

class mnist_factory : public dataset_factory {
public:
  mnist_factory(dataset_search search, bool fashion)
    : search_(std::move(search)), fashion_(fashion) {
    search_.probe = names_of(train_images);
  }

  void describe(option_visitor& visitor) override {
    visitor.boolean("standardize", standardize_,
                    "subtract the mean pixel value and divide by the standard "
                    "deviation; otherwise pixels are in [0, 1]");
  }

  dataset_pair make(const data_source& source) const override {
    auto folder = find_data(source, search_);
    auto train = load(folder, train_images, train_labels);
    auto test = load(folder, test_images, test_labels);
    std::vector<std::string> class_names;
    if (fashion_)
      class_names = {"T-shirt", "Trouser", "Pullover", "Dress", "Coat",
                     "Sandal",  "Shirt",   "Sneaker",  "Bag",   "Ankle boot"};
    // To skip standardization, pass mean 0 and deviation 1 as saved statistics.
    preprocessing unit_range;
    unit_range.divisor = 255;
    unit_range.statistics.emplace_back();
    return make_image_datasets(std::move(train), std::move(test),
                               standardize_ ? source.saved.get() : &unit_range,
                               std::move(class_names));
  }

private:
  image_set load(const data_directory& folder, const part& images,
                 const part& labels) const {
    auto labels_path = require_file(folder.path, names_of(labels));
    auto content = read(folder, images);
    return join_idx(std::move(content), read(folder, labels), labels_path,
                    mnist_classes);
  }

  idx_content read(const data_directory& folder, const part& part) const {
    auto path = require_file(folder.path, names_of(part));
    auto result = read_idx(path, part.extents.size());
    // The two datasets use the same file names; mixing them up would show
    // only as odd accuracies.
    if (!fashion_ && result.checksum == part.fashion_checksum)
      throw data_error(
        fmt::format("'{}' belongs to Fashion-MNIST, not MNIST", path));
    if (!folder.chosen)
      check_published(path, part, result);
    return result;
  }

  void check_published(const std::string& path, const part& part,
                       const idx_content& content) const {
    if (content.extents != part.extents)
      throw data_error(
        fmt::format("'{}' has shape {}, but {} has {}; set data.path to its "
                    "directory to use it anyway",
                    path, shape_text(content.extents), search_.dataset,
                    shape_text(part.extents)));
    if (fashion_ && content.checksum != part.fashion_checksum)
      throw data_error(fmt::format(
        "'{}' is not the official file: its checksum is {:08x}, {}'s is "
        "{:08x}; set data.path to its directory to use it anyway",
        path, content.checksum, search_.dataset, part.fashion_checksum));
  }

  dataset_search search_;
  bool fashion_;
  bool standardize_ = true;
};

} // namespace

std::unique_ptr<dataset_factory> make_mnist_factory() {
  dataset_search search{
    .dataset = "MNIST", .name = "mnist", .subdirectories = {"MNIST"}};
  return std::make_unique<mnist_factory>(std::move(search), /*fashion=*/false);
}

std::unique_ptr<dataset_factory> make_fashion_mnist_factory() {
  dataset_search search{.dataset = "Fashion-MNIST",
                        .name = "fashion_mnist",
                        .subdirectories = {"fashion-mnist", "FashionMNIST"},
                        .system_directory
                        = std::string{system_data_folder} + "/fashion-mnist"};
  return std::make_unique<mnist_factory>(std::move(search), /*fashion=*/true);
}

} // namespace caps
