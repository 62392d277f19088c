// The datasets `text` and `tiny_shakespeare`, for next-token prediction. Finds
// their files, tokenizes them and splits the tokens into a training and a test
// set.

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/name_list.hpp"
#include "models/data/character_tokenizer.hpp"
#include "models/data/data_search.hpp"
#include "models/data/factories.hpp"
#include "models/data/preprocessing.hpp"
#include "models/data/token_dataset.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace caps {

namespace {

/// Larger ids indicate a file that is read in the wrong format.
constexpr int64_t vocabulary_size_max = 1 << 24;
constexpr double text_test_fraction = 0.1;

/// The tokenized files of a text dataset.
struct corpus {
  /// The training tokens, then the test tokens if they are separate.
  std::vector<token_sequence> splits;
  token_vocabulary vocabulary;
};

/// Returns `path`, or the training and test files if it is a folder.
std::vector<std::string> corpus_files(const std::string& path,
                                      const std::string& format) {
  if (path.empty())
    throw input_error("data.path: is required for the dataset 'text'");
  std::error_code unreadable; // reported when the file is opened
  if (!std::filesystem::is_directory(path, unreadable))
    return {path};
  std::vector<std::string> names{"train.txt", "train.bin", "train.npy"};
  if (format != "auto")
    names = {format == "npy"              ? "train.npy"
             : format.starts_with("uint") ? "train.bin"
                                          : "train.txt"};
  auto train = find_file(path, names);
  if (!train)
    throw data_error(fmt::format(
      "{}: has no training file ({}); set data.path to the file itself", path,
      join(names)));
  auto extension = std::filesystem::path{*train}.extension().string();
  for (auto stem : {"test", "val", "valid", "validation"})
    if (auto test = find_file(path, {stem + extension}))
      return {*train, *test};
  return {*train};
}

void note_skipped_files(const std::string& path,
                        const std::vector<std::string>& files,
                        std::vector<std::string>& notes) {
  if (files.front() == path)
    return;
  std::vector<std::string> skipped;
  std::vector<std::string> used;
  for (const auto& entry : folder_entries(path))
    (std::ranges::contains(files, entry.string()) ? used : skipped)
      .push_back(entry.filename().string());
  if (!skipped.empty())
    notes.push_back(fmt::format("{}: skipped {}; read only {}", path,
                                name_list(skipped), name_list(used)));
}

/// Reports test files that seem to have another alphabet or tokenizer.
void note_unseen_tokens(const corpus& content,
                        std::vector<std::string>& notes) {
  const auto& train = content.splits.front();
  const auto& test = content.splits.back();
  std::vector<bool> seen(static_cast<size_t>(content.vocabulary.size));
  for (int64_t i = 0, count = train.size(); i < count; ++i)
    seen[static_cast<size_t>(train[i])] = true;
  int64_t unseen = 0;
  for (int64_t i = 0, count = test.size(); i < count; ++i)
    unseen += !seen[static_cast<size_t>(test[i])];
  // With token ids, tolerate a fifth of unseen test tokens, because a small
  // corpus lacks many of the rare tokens of a subword vocabulary.
  auto tolerated = content.vocabulary.kind == "ids" ? test.size() / 5 : 0;
  if (unseen > tolerated)
    notes.push_back(
      fmt::format("{}: {} of {} tokens do not occur in the training split",
                  test.origin(), unseen, test.size()));
}

std::string corpus_format(const std::string& file) {
  return file.ends_with(".bin")   ? "uint16"
         : file.ends_with(".npy") ? "npy"
                                  : "characters";
}

/// Throws `data_error` for the first id outside [0, limit).
int64_t largest_token_id(const token_sequence& tokens, int64_t limit) {
  int64_t result = 0;
  for (int64_t i = 0, count = tokens.size(); i < count; ++i) {
    auto id = tokens[i];
    if (id < 0 || id >= limit)
      throw data_error(
        fmt::format("{}: token id {} at position {} is outside the "
                    "range 0 to {}; check data.vocabulary_size and data.format",
                    tokens.origin(), id, i, limit - 1));
    result = std::max(result, id);
  }
  return result;
}

/// Tokenizes UTF-8 files character by character.
/// @param characters the vocabulary; empty to take it from the files
corpus character_corpus(const std::vector<std::string>& files,
                        std::vector<std::string> characters) {
  if (characters.empty())
    characters = distinct_characters(files);
  corpus result{{}, {"characters", std::ssize(characters), characters}};
  for (const auto& file : files)
    result.splits.push_back(encode_characters(file, characters));
  return result;
}

/// Reads files of bytes or token ids.
/// @param size the size of the vocabulary; 0 to take it from the files
corpus binary_corpus(const std::vector<std::string>& files,
                     const std::string& format, int64_t size) {
  corpus result{{}, {format == "bytes" ? "bytes" : "ids", size, {}}};
  for (const auto& file : files) {
    result.splits.push_back(token_sequence::read(file, format));
    auto largest = largest_token_id(result.splits.back(),
                                    size > 0 ? size : vocabulary_size_max);
    result.vocabulary.size = std::max(result.vocabulary.size, largest + 1);
  }
  return result;
}

class text_factory : public dataset_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice("format", format_,
                   {"auto", "characters", "bytes", "uint16", "uint32", "npy"},
                   "how the file is read as tokens. characters: UTF-8 text. "
                   "bytes: one token per byte. uint16, uint32: raw "
                   "little-endian token ids. npy: a NumPy array of ids. auto: "
                   "uint16 for .bin, npy for .npy, otherwise characters");
    visitor.integer("context_length", context_length_,
                    {.min = 1, .max = 1 << 16}, "tokens per sample");
    visitor.integer(
      "vocabulary_size", vocabulary_size_,
      {.min = 0, .max = vocabulary_size_max},
      "number of different ids in a token file. With 0, it is taken from "
      "model.init_from, or else is the largest id plus 1");
    visitor.real("test_fraction", test_fraction_,
                 {0, 1, /*min_open=*/true, /*max_open=*/true},
                 "fraction at the end of the text that is held out if there is "
                 "no test file");
  }

  dataset_pair make(const data_source& source) const override {
    auto files = corpus_files(source.path, format_);
    auto content = read(files, source);
    std::vector<std::string> notes;
    note_skipped_files(source.path, files, notes);
    if (files.size() > 1)
      note_unseen_tokens(content, notes);
    auto& [splits, vocabulary] = content;
    if (splits.size() == 1)
      splits = split(splits[0]);
    else if (test_fraction_ != text_test_fraction)
      throw input_error(fmt::format(
        "data.test_fraction: {} already has a test split; remove this key",
        source.path));
    return {.train = windows(splits[0], "training", vocabulary.size),
            .test = windows(splits[1], "test", vocabulary.size),
            .transform = std::make_shared<preprocessing>(
              preprocessing{.vocabulary = vocabulary}),
            .notes = std::move(notes)};
  }

  dataset_pair make_split(const data_source& source,
                          const std::string& split) const override {
    if (test_fraction_ != text_test_fraction)
      throw input_error("data.test_fraction: with data.node_path, all of "
                        "data.path is the test set; remove this key");
    if (std::error_code ignored;
        std::filesystem::is_directory(source.path, ignored))
      throw data_error(fmt::format(
        "{}: is a folder; with data.node_path, name the text or token file",
        source.path));
    auto [splits, vocabulary] = read({source.path}, source);
    return {
      windows(splits[0], split, vocabulary.size), nullptr,
      std::make_shared<preprocessing>(preprocessing{.vocabulary = vocabulary})};
  }

private:
  corpus read(const std::vector<std::string>& files,
              const data_source& source) const {
    auto format = format_ == "auto" ? corpus_format(files[0]) : format_;
    // Loaded weights fix the meaning of each id, so reuse their vocabulary.
    auto saved = source.saved ? source.saved->vocabulary : token_vocabulary{};
    if (format != "characters" && format != "bytes")
      return binary_corpus(
        files, format, vocabulary_size_ > 0 ? vocabulary_size_ : saved.size);
    if (vocabulary_size_ > 0)
      throw input_error(
        fmt::format("data.vocabulary_size: applies to token files, "
                    "but {} is read as {}; remove this key or set data.format",
                    files[0], format));
    return format == "bytes" ? binary_corpus(files, format, 256)
                             : character_corpus(files, saved.characters);
  }

  std::vector<token_sequence> split(const token_sequence& tokens) const {
    auto cut = static_cast<int64_t>(static_cast<double>(tokens.size())
                                    * (1 - test_fraction_));
    return {tokens.slice(0, cut), tokens.slice(cut, tokens.size())};
  }

  std::shared_ptr<const dataset> windows(const token_sequence& tokens,
                                         std::string_view name,
                                         int64_t vocabulary) const {
    if (tokens.size() <= context_length_)
      throw data_error(
        fmt::format("{}: the {} split has {} tokens, but one sample "
                    "needs {}; use more text or a smaller data.context_length, "
                    "or change data.test_fraction",
                    tokens.origin(), name, tokens.size(), context_length_ + 1));
    return std::make_shared<token_dataset>(tokens, context_length_, vocabulary);
  }

  std::string format_ = "auto";
  int64_t context_length_ = 64;
  int64_t vocabulary_size_ = 0;
  double test_fraction_ = text_test_fraction;
};

class tiny_shakespeare_factory final : public text_factory {
public:
  dataset_pair make(const data_source& source) const override {
    const std::vector<std::string> names{"input.txt"};
    auto folder = find_data(
      source,
      {"Tiny Shakespeare", "tiny_shakespeare", {"tinyshakespeare"}, names});
    auto located = source;
    located.path = require_file(folder.path, names);
    return text_factory::make(located);
  }
};

} // namespace

std::unique_ptr<dataset_factory> make_text_factory() {
  return std::make_unique<text_factory>();
}

std::unique_ptr<dataset_factory> make_tiny_shakespeare_factory() {
  return std::make_unique<tiny_shakespeare_factory>();
}

} // namespace caps
