#pragma once

#include "actors/protocols/groups/ring/ring_allreduce.hpp"
#include "actors/protocols/groups/ring/ring_links.hpp"
#include "actors/protocols/groups/ring/ring_options.hpp"
#include "actors/protocols/groups/ring/ring_roster.hpp"
#include "models/tensor/tensor_mask.hpp"

#include <cstdint>
#include <functional>
#include <optional>

namespace caps {

/// Averages one vector over a ring by exchanging chunks along an
/// `allreduce_route`. Only the chunks between sites are rounded. Sums are
/// accumulated in the vector's dtype, and all nodes get identical bits.
class ring_reducer {
public:
  struct callbacks {
    /// All nodes have started the all-reduce. The mean is allocated next.
    std::function<void()> on_sum;
    /// Gets the mean, and the tensors that are missing on all nodes.
    std::function<void(at::Tensor, tensor_mask)> on_mean;
    /// Returns `node_context::growth_of_average` for the term.
    std::function<std::optional<double>()> term_growth;
  };

  /// @param owner, links, roster, options must outlive this object
  ring_reducer(role& owner, ring_links& links, const ring_roster& roster,
               const ring_options& options, callbacks listener);

  /// @param term shape [N], the same on all nodes
  /// @param roundable the elements after that many are always sent exactly, and
  ///   do not grow with the model
  /// @param abstains whether `term` is zero and does not count for the mean
  /// @pre the roster is complete
  void start(at::Tensor term, int64_t roundable, tensor_mask missing,
             bool abstains);

  bool is_running() const noexcept { return stage_ != stage::idle; }

  /// Abandons the all-reduce, along with `ring_links::reset`.
  void reset();

  /// By omitting the blocks that CaPS skips.
  int64_t bytes_saved() const noexcept { return bytes_saved_; }

private:
  enum class stage : uint8_t { idle, in_site, across_sites };

  allreduce_route find_route() const;
  void continue_in_site(const at::Tensor& chunk);
  /// @param encoded the fields in which a result has arrived, if it has
  void continue_across_sites(at::Tensor chunk, named_values encoded = {});
  /// Returns how many leading elements of a chunk of this stage are rounded.
  int64_t rounded_in(element_range chunk) const;
  named_values encode(const at::Tensor& chunk, int64_t rounded);
  void exchange(const ring_position& position, named_values values);
  void receive(const event& result);
  void visit_state(state_visitor& visitor);

  role& owner_;
  ring_links& links_;
  const ring_roster& roster_;
  const ring_options& options_;
  callbacks listener_;
  stage stage_ = stage::idle;
  ring_allreduce in_site_;
  ring_allreduce across_sites_;
  ring_position position_across_sites_;
  /// Shape [0], with the dtype and device of the term.
  at::Tensor like_;
  int64_t roundable_ = 0;
  /// With a target model: the growth of the rounded elements, and the mean
  /// growth of all.
  std::optional<double> growth_;
  std::optional<double> mean_growth_;
  /// On all nodes heard from.
  tensor_mask missing_;
  /// Abstaining nodes in this stage's term, and in the latest partial sum.
  int64_t own_abstentions_ = 0;
  int64_t abstentions_ = 0;
  int64_t bytes_saved_ = 0;
};

} // namespace caps
