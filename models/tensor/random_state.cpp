// Saves and restores random number generators, for snapshots.

#include "models/tensor/random_state.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>

namespace caps {

void visit_random(state_visitor& visitor, std::string_view name,
                  random_stream& stream) {
  // One path serves both directions: a saving visitor reads `words`, and a
  // restoring visitor overwrites them.
  auto state = stream.save();
  std::vector<int64_t> words(state.begin(), state.end());
  visitor.integers(name, words);
  if (words.size() != state.size())
    throw input_error(fmt::format("the random stream '{}' has {} words, "
                                  "expected {}",
                                  name, words.size(), state.size()));
  std::ranges::copy(words, state.begin());
  stream.restore(state);
}

void visit_random(state_visitor& visitor, std::string_view name,
                  at::Generator& generator) {
  std::lock_guard lock{generator.mutex()};
  auto state = generator.get_state();
  visitor.tensor(name, state);
  generator.set_state(state);
}

} // namespace caps
