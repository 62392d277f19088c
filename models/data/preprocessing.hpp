// Describes how raw data becomes model input. The description is saved with the
// weights, so that a later run prepares its data in the same way.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// Mean and population standard deviation of a channel or feature. A constant
/// one has standard deviation 1, as in scikit-learn.
struct channel_statistics {
  double mean = 0;
  double deviation = 1;

  bool operator==(const channel_statistics&) const = default;
};

/// How a table column becomes features.
struct column_encoding {
  std::string name;
  /// One indicator feature per entry, where "" stands for a missing value.
  /// Empty for a numeric column, which is a single feature.
  std::vector<std::string> categories{};
  /// Replaces missing values of a numeric column if imputation is enabled.
  double fill = 0;

  bool operator==(const column_encoding&) const = default;
};

/// The meaning of a language model's token ids.
struct token_vocabulary {
  /// "characters", "bytes", or "ids" of an external tokenizer.
  std::string kind{};
  /// 0 if the data is not text.
  int64_t size = 0;
  /// The UTF-8 character of each id; empty for other kinds.
  std::vector<std::string> characters{};

  bool operator==(const token_vocabulary&) const = default;
};

/// Everything besides the weights that is needed to apply a model to raw data:
/// input = (raw / divisor - mean) / standard deviation.
struct preprocessing {
  /// 255 for uint8 samples, otherwise 1.
  double divisor = 1;
  /// One entry per channel or feature.
  std::vector<channel_statistics> statistics{};
  /// The label of each logit; empty for regression.
  std::vector<std::string> class_names{};
  /// The feature columns of a table, in input order; empty for other data.
  std::vector<column_encoding> columns{};
  token_vocabulary vocabulary{};

  /// Takes the statistics of `saved` if it describes the same kind of input.
  /// @param saved may be null
  void reuse_statistics(const preprocessing* saved);

  /// A JSON object with the keys divisor, mean, std, class_names, columns and,
  /// for text, vocabulary.
  /// @throws data_error naming `origin` if a name is not UTF-8
  std::string json(const std::string& origin) const;

  /// Inverts `json`; throws `data_error` naming `origin` for malformed text.
  static preprocessing parse(const std::string& text,
                             const std::string& origin);
};

/// "0", "1", ...: the names of classes that only have an index.
std::vector<std::string> index_names(int64_t count);

/// Lists the columns for an error, and marks the categorical ones.
std::string column_list(const preprocessing& preprocessing);

/// Explains why weights trained with `saved` do not apply to data prepared with
/// `actual`; empty if they do.
std::string preprocessing_mismatch(const preprocessing& saved,
                                   const preprocessing& actual);

} // namespace caps
