#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

namespace caps {

/// The mini-batches of one pass, none of them empty.
struct batch_list {
  /// The samples of all batches, concatenated.
  std::vector<int64_t> samples;
  /// The offset in `samples` at which each batch ends.
  std::vector<int64_t> ends;
};

/// Returns the mini-batches of a node's pass over `samples`, at least one. A
/// pure function. A batch of a stream is a single number: its position in the
/// stream.
using batch_source
  = std::function<batch_list(std::span<const int64_t> samples, int64_t pass)>;

/// How a dataset wants its training batches drawn.
struct loading_options {
  /// Whether it has its own sampler or batch sampler.
  bool has_sampler = false;
  /// Whether that sampler also determines the batch sizes.
  bool has_batch_sampler = false;
  /// If the nodes read streams, the samples per pass of each, or 0 where that
  /// is unknown. The dataset then has one placeholder sample for each node.
  std::vector<int64_t> stream_sizes{};
  /// Number of batches to announce in advance, so that they can be prefetched.
  int64_t lookahead = 0;
  /// Whether the nodes take the samples of one stream in turn. Their parts are
  /// then equal, even if its length is unknown.
  bool shares_stream = false;

  bool has_unknown_sizes() const {
    return std::ranges::count(stream_sizes, 0) > 0;
  }
};

} // namespace caps
