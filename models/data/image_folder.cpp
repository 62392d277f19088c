// Image datasets with one folder per class, like torchvision's ImageFolder.

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/name_list.hpp"
#include "models/data/factories.hpp"
#include "models/data/file_data.hpp"
#include "models/data/image_samples.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Reads one dataset, and accounts for every entry that it does not use.
class image_folder_reader {
public:
  image_folder_reader(fs::path root, const image_size& size)
    : root_(std::move(root)), size_(size) {}

  raw_data read() && {
    auto train = find_train();
    auto test = find_test();
    if (is_split(train))
      read_splits(train, test);
    else if (!train.empty() && !test.empty())
      throw no_classes(train);
    else
      data_.train = read_split(root_);
    return finish();
  }

  /// Reads only "train" or "test", or the root if it has no such folder.
  raw_data read_only(const std::string& split) && {
    auto folder = split == "train" ? find_train() : find_test();
    data_.train = read_split(is_split(folder) ? folder : root_);
    return finish();
  }

private:
  raw_data finish() {
    warn(unused_, "outside the training and test folders were skipped");
    warn(
      skipped_,
      fmt::format("were skipped as hidden, outside a class folder, or not {}",
                  image_formats));
    warn(nested_, "are subfolders, whose images belong to the enclosing class");
    return std::move(data_);
  }

  fs::path find_train() const { return find_split({"train", "training"}); }

  fs::path find_test() const {
    return find_split({"test", "testing", "val", "valid", "validation"});
  }

  /// Unless it holds class folders, a folder such as "train" is itself a class.
  static bool is_split(const fs::path& x) {
    return !x.empty() && std::ranges::any_of(folder_entries(x), is_folder);
  }

  static bool is_hidden(const fs::path& x) {
    return x.filename().string().starts_with('.') || x.filename() == "__MACOSX";
  }

  static bool is_folder(const fs::path& x) {
    std::error_code ignored;
    return !is_hidden(x) && fs::is_directory(x, ignored);
  }

  static data_error no_classes(const fs::path& split) {
    return data_error(fmt::format(
      "{}: has no class folders, expected CLASS/*.jpg", split.string()));
  }

  /// The folder with the earliest of `names`, ignoring case; empty if none.
  fs::path find_split(std::initializer_list<std::string_view> names) const {
    auto entries = folder_entries(root_);
    auto lower = [](unsigned char c) { return std::tolower(c); };
    for (auto name : names)
      for (const auto& entry : entries)
        if (std::ranges::equal(entry.filename().string(), name, {}, lower)
            && is_folder(entry))
          return entry;
    return {};
  }

  void read_splits(const fs::path& train, const fs::path& test) {
    data_.train = read_split(train);
    if (!test.empty())
      data_.test = read_split(test);
    for (const auto& x : folder_entries(root_))
      if (x != train && x != test)
        note(unused_, x);
  }

  labeled_samples read_split(const fs::path& split) {
    labeled_samples result;
    std::vector<std::string> files;
    visited_ = {fs::canonical(split)};
    for (const auto& folder : folder_entries(split)) {
      if (!is_folder(folder)) {
        note(skipped_, folder);
        continue;
      }
      collect(folder, files);
      if (files.size() == result.labels.size())
        throw data_error(fmt::format("{}: class folder has no {} files",
                                     folder.string(), image_formats));
      result.labels.resize(files.size(), folder.filename().string());
    }
    if (files.empty())
      throw no_classes(split);
    auto images = std::make_shared<image_samples>(split.string(),
                                                  std::move(files), size_);
    images->report(data_.warnings);
    result.samples = std::move(images);
    return result;
  }

  void collect(const fs::path& folder, std::vector<std::string>& files) {
    if (!visited_.insert(fs::canonical(folder)).second)
      throw data_error(fmt::format(
        "{}: a symbolic link leads to this folder twice", folder.string()));
    for (const auto& entry : folder_entries(folder)) {
      if (is_folder(entry)) {
        note(nested_, entry);
        collect(entry, files);
      } else if (has_image_extension(entry) && !is_hidden(entry)) {
        files.push_back(entry.string());
      } else {
        note(skipped_, entry);
      }
    }
  }

  void note(std::vector<std::string>& names, const fs::path& x) const {
    names.push_back(x.lexically_relative(root_).string());
  }

  void warn(const std::vector<std::string>& names, const std::string& text) {
    if (!names.empty())
      data_.warnings.push_back(fmt::format(
        "{}: these entries {}: {}", root_.string(), text, name_list(names)));
  }

  fs::path root_;
  image_size size_;
  raw_data data_;
  std::set<fs::path> visited_;
  std::vector<std::string> unused_;
  std::vector<std::string> skipped_;
  std::vector<std::string> nested_;
};

class image_folder_factory final : public dataset_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer(
      "height", height_, {.min = 1, .max = 4096},
      "image height in pixels, after resizing and center cropping");
    visitor.integer("width", width_, {.min = 1, .max = 4096},
                    "image width in pixels");
    visitor.boolean("gray", gray_, "convert to grayscale instead of RGB");
    options_.describe(visitor);
  }

  dataset_pair make(const data_source& source) const override {
    if (source.path.empty())
      throw input_error("data.path: is not set, expected a folder with images "
                        "in train/CLASS/ and test/CLASS/, or in CLASS/");
    return make_file_datasets(reader(source).read(), options_, source);
  }

  dataset_pair make_split(const data_source& source,
                          const std::string& split) const override {
    return make_file_split(reader(source).read_only(split), options_, source);
  }

private:
  image_folder_reader reader(const data_source& source) const {
    return {source.path, image_size{gray_ ? 1 : 3, height_, width_}};
  }

  int64_t height_ = 32;
  int64_t width_ = 32;
  bool gray_ = false;
  file_data_options options_;
};

} // namespace

std::unique_ptr<dataset_factory> make_image_folder_factory() {
  return std::make_unique<image_folder_factory>();
}

} // namespace caps
