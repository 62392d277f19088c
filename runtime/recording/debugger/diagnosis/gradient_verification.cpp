// Recomputes recorded gradients, so that the diagnosis can find a node whose
// gradients are not those of its batches, such as a Byzantine node. A position
// is an index into `history.records()`. `verify` returns the mismatch, and so
// is true for a wrong gradient.

#include "runtime/recording/debugger/diagnosis/gradient_verification.hpp"

#include <algorithm>
#include <set>

namespace caps {

verification verify_gradients(const gradient_history& history,
                              node_states& states,
                              std::vector<size_t> positions) {
  const auto& records = history.records();
  auto verify
    = [&](size_t i) { return states.gradient_of(records[i].event)->verify(); };
  std::ranges::sort(positions); // re-execution is fastest forward
  verification result;
  std::set<int64_t> wrong;
  for (auto i : positions) {
    if (wrong.contains(records[i].node) || !verify(i))
      continue;
    result.position = wrong.empty() ? i : result.position;
    wrong.insert(records[i].node);
  }
  result.nodes.assign(wrong.begin(), wrong.end());
  // Assume that a node stays wrong once it is, and bisect its earlier gradients
  // for the first wrong one.
  for (auto node : wrong) {
    std::vector<size_t> earlier;
    for (size_t i = 0; i < result.position; ++i)
      if (records[i].node == node)
        earlier.push_back(i);
    if (!earlier.empty() && verify(earlier.back()))
      result.position
        = *std::partition_point(earlier.begin(), earlier.end() - 1,
                                [&](size_t i) { return !verify(i); });
  }
  if (!wrong.empty())
    result.mismatch = verify(result.position).value_or(gradient_mismatch{});
  return result;
}

} // namespace caps
