#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

namespace caps {

/// A small random number generator (xoshiro256**, Blackman and Vigna 2021) for
/// non-tensor randomness: shuffles, partitions, delays and drops. Results are
/// independent of the standard library, and the state is four words that
/// snapshots can store.
///
/// Each consumer has its own stream, keyed by (seed, node, purpose), so draws
/// from one never affect another.
class random_stream {
public:
  using state = std::array<uint64_t, 4>;

  explicit random_stream(uint64_t seed);

  /// Creates a node's stream for `purpose` ("shuffle", "link 3", ...). Node -1
  /// denotes the whole run.
  random_stream(uint64_t seed, int64_t node, std::string_view purpose);

  /// The next 64 random bits.
  uint64_t next();

  /// Uniform in [0, 1), 53 bits.
  double uniform();

  /// Uniform in [0, bound) without bias; @pre bound > 0.
  uint64_t below(uint64_t bound);

  /// Normal with mean 0 and standard deviation 1 (Marsaglia's polar method).
  double normal();

  /// Gamma with the given shape and scale 1 (Marsaglia and Tsang 2000);
  /// @pre shape > 0.
  double gamma(double shape);

  /// Permutes `values` uniformly (Fisher-Yates).
  template <class T>
  void shuffle(std::span<T> values) {
    for (auto i = values.size(); i > 1; --i)
      std::swap(values[i - 1], values[below(i)]);
  }

  const state& save() const noexcept { return state_; }
  void restore(const state& saved) noexcept { state_ = saved; }

private:
  state state_;
};

/// Derives a seed from (seed, node, purpose) for other generators, such as
/// LibTorch's.
uint64_t derive_seed(uint64_t seed, int64_t node, std::string_view purpose);

} // namespace caps
