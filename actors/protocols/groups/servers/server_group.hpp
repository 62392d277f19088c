#pragma once

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/groups/servers/slice_codec.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The parameters of all servers, [P].
struct pulled_parameters {
  at::Tensor parameters{};
};
CAPS_MESSAGE(pulled_parameters, parameters)

/// The parameters of one of `server_group::slices`.
struct pulled_slice {
  size_t slice = 0;
  at::Tensor parameters{};
};
CAPS_MESSAGE(pulled_slice, slice, parameters)

/// Lets a worker pull parameters from the parameter servers and push updates to
/// them. Each server holds one slice of the parameters and has a
/// `worker_group`.
///
///     void start() override { servers_.pull(&worker::compute); }
///     void compute() { gradient(&worker::push); }
///     void push(const batch_totals& batches) {
///       servers_.push(last_gradient(), batches, &worker::compute);
///     }
///
/// A request to a server outside the membership view waits until that server
/// returns. A server that stops responding fails the run. Training ends when
/// the servers have finished. A worker that ends without a push in its last
/// step tells the servers, which would otherwise take it for lost.
///
/// The group reserves the message names "pull", "gradient", "parameters",
/// "resend", "recover" and "finished".
class server_group : public role_part {
public:
  struct slice {
    node_id server = no_node;
    element_range part;
    /// The server's last reply, [part.numel]; undefined before the first.
    at::Tensor parameters{};
    /// Their version, or `final_version` once the server has finished.
    uint64_t version = 0;
    /// The request that awaits its reply; 0 for none.
    wait_id pending = 0;

    bool is_final() const noexcept { return version == final_version; }
  };

  /// @param pushes what pushed updates mean, for compressors
  server_group(role_base& owner, const parameter_server_options& options,
               update_kind pushes = update_kind::other,
               push_content content = push_content::updates);

  /// Returns the servers' slices, sorted by their offset in the parameters.
  const std::vector<slice>& slices() const noexcept { return slices_; }

  // -- all servers at once ----------------------------------------------------
  // `pull` and `push` throw `error` if a request is pending. `then` gets the
  // message `M` that the servers have passed to `worker_group::reply`. Make its
  // fields optional, because `worker_group` sends some replies itself, without
  // them.

  /// Replaces the node's parameters with those of the servers.
  template <class M = no_fields>
  void pull(then_incoming<M> then) {
    pull(owner_.resolve(std::move(then)));
  }

  /// Makes `push` leave out the servers whose slices are newer than the oldest
  /// one, as they can be after this worker was away. Use it if every server
  /// waits for all workers and drops stale pushes. Such servers would otherwise
  /// stay out of step, or wait for each other's workers forever.
  void keep_servers_in_step() noexcept { keeps_servers_in_step_ = true; }

  /// Sends each server its part of `vector`, [P], replaces the node's
  /// parameters with those in the replies, and calls `finish_step`.
  /// @param batches the computation behind `vector`
  /// @param merge if given, this handler gets the servers' parameters and
  ///   decides how to update the node's
  template <class M = no_fields>
  void push(const at::Tensor& vector, const batch_totals& batches,
            then_incoming<M> then,
            handler_for<incoming<pulled_parameters>> merge = {}) {
    push(vector, batches, owner_.resolve(std::move(then)),
         owner_.resolve(std::move(merge)).handler);
  }

  /// Returns the servers' last parameters minus the node's, [P]. It replaces
  /// `role::last_gradient`.
  const at::Tensor& pseudo_gradient();

  /// With `push_content::parameters`, returns the node's parameters minus those
  /// that the servers have decoded from its last push, [P].
  at::Tensor unsent_parameters() const;

  /// Limits a round of `steps` local steps to the rest of the run, and with
  /// `shared_steps` to this worker's share of it.
  int64_t round_length(int64_t steps) const;

  // -- one server, while training continues -----------------------------------

  /// Sends `values`, [part.numel], to the server of a slice. The node's
  /// parameters stay as they are.
  /// @throws error if the slice has a pending request
  void push_to(size_t index, const at::Tensor& values,
               const batch_totals& batches, then_incoming<pulled_slice> then) {
    push_to(index, values, batches, owner_.resolve(std::move(then)));
  }

  /// Counts the time until `finish_step` in the metric `waiting_seconds`.
  void begin_waiting();

  /// Like `role::finish_step`, but also ends training if all servers have
  /// finished, and skips the steps that the node has missed while it was away.
  bool finish_step();

  // -- servers that only gather -----------------------------------------------

  /// Adds to a reply to the first server what a push would carry: the model's
  /// buffers, and the training metrics since the last call. The server passes
  /// them to `worker_group::take_progress`.
  /// @pre `parameter_server_options::only_gathers`
  void add_progress(named_values& reply);

  // -- implementation of role_part --------------------------------------------

  void observe(const gradient_ready& batch) override;
  bool delays_last_step() override;
  void end_event() override;
  bool lose(node_id peer, const std::string& reason, error_code code) override;
  void neighbor_finished(node_id peer) override;
  void add_metrics(std::vector<metric_value>& metrics) override;

protected:
  // Overloads that take a handler's name; see dynamic_groups.hpp.
  void pull(continuation then);
  void push(const at::Tensor& vector, const batch_totals& batches,
            continuation then, std::string merge = {});
  void push_to(size_t index, const at::Tensor& values,
               const batch_totals& batches, continuation then);

private:
  /// The requests to one server.
  struct link {
    /// The continuation of a pending `push_to`.
    continuation then{};
    /// The pending push, if it may have to be encoded again.
    named_values pushed{};
    /// Whether the server has the pushes that the next delta builds on.
    bool has_stream = false;
  };

  /// A pending `pull` or `push`.
  struct round {
    enum class type : uint8_t { none, pull, push };

    type kind = type::none;
    continuation then{};
    std::string merge{};
    named_values fields{};
  };

  /// Whether the servers know that this worker ends with its current step.
  enum class end_notice : uint8_t { none, pending, given };

  size_t index_of(node_id server) const;
  std::vector<node_id> unfinished_servers() const;
  void add_buffers(named_values& fields) const;
  void begin_round(round::type kind, continuation then, std::string merge);
  void request(size_t index, std::string kind, named_values values);
  void send_push(size_t index, named_values values);
  void take_reply(const event& reply);
  void take_end(node_id server);
  void continue_after(size_t index, named_values fields);
  void end_round();
  bool resume_training();
  /// Gives a server that has restarted its last known parameters.
  void send_slice(const event& request);
  void visit_state(state_visitor& visitor);

  role_base& owner_;
  parameter_server_options options_;
  slice_codecs codecs_;
  std::vector<slice> slices_;
  std::vector<link> links_;
  round round_;
  bool keeps_servers_in_step_ = false;
  /// The tensors without a gradient, and the `gradient_ready::count`, of this
  /// node's last gradient computation.
  tensor_mask missing_;
  double count_ = 0;
  /// The lowest step at which the servers let this worker continue.
  int64_t skip_to_ = 0;
  end_notice end_notice_ = end_notice::none;
  /// The batches since the last `add_progress`.
  batch_totals unreported_;
  std::optional<role_base::duration> waiting_since_;
  role_base::duration waited_{0};
};

} // namespace caps
