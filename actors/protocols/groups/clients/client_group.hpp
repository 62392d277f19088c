#pragma once

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/core/update_codec.hpp"
#include "actors/protocols/groups/clients/federated_options.hpp"
#include "actors/protocols/groups/clients/hierarchy.hpp"
#include "actors/protocols/groups/clients/online_clients.hpp"
#include "actors/protocols/groups/clients/private_rounds.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// Counts the clients that have only missed the deadline of a gather, and are
/// neither lost nor offline.
int64_t count_late(const event& replies, const channel& peers);

/// Lets a federated server or a site aggregator sample its clients, call them
/// and average their uploads. A site aggregator is a node between a block of
/// clients and the server. The clients use `client_model`. In a run with sites,
/// the server's clients are the sites. A round of FedAvg:
///
///     void start() override {
///       clients_.gather(clients_.sample(10), fit{}, &server::aggregate);
///     }
///     void aggregate(const gathered<change>& all) {
///       if (!all.received.empty()) {
///         auto delta = clients_.mean(all.received, &change::delta);
///         set_weights(weights() - delta);
///         clients_.average_buffers(all.received);
///         finish_step(); // the server's steps are the rounds
///       }
///       start();
///     }
///
/// A lost client is not sampled until it responds again. The run fails if the
/// server has lost all of its clients or restarts without the model. A site
/// that has lost all of its clients ends its training.
///
/// With `[availability]`, only clients that are online are sampled or called.
/// One that goes offline before its reply has arrived is `missing` from then
/// on, but is not lost.
///
/// Under client-level differential privacy, the role sees neither the sample
/// nor an upload. `sample` returns all available clients, and `gather` calls a
/// secret Poisson sample of them. Unless all clients are offline, its
/// continuation gets one message, from the server itself, whose field "delta",
/// [P], is the noised mean. Any call that could reveal more throws `error`: a
/// different number or list of clients, a quorum, a second `gather` in a round,
/// or any other message. If the server adds the noise, so do a deadline and
/// `cancel`, and a lost client fails the run. One client could otherwise decide
/// whether others count, by delaying them.
class client_group : public role_part {
public:
  /// The arguments must outlive this object.
  client_group(role_base& owner, const federated_options& options);

  /// Whether the run has client-level privacy.
  bool is_private() const noexcept { return privacy_.has_value(); }

  /// The clients in the current membership view, by ascending id.
  std::vector<node_id> members() const;

  /// Whether a client is online now. A site is online unless all clients of the
  /// run are offline.
  bool is_online(node_id client) const;

  /// The members that are online, not lost, and owe no reply, by ascending id.
  std::vector<node_id> available() const;

  /// Draws up to `count` available clients, uniformly without replacement, and
  /// returns them by ascending id. Its time does not depend on the number of
  /// clients unless nearly all are needed.
  std::vector<node_id> sample(int64_t count);

  /// A client's share of the run's training samples, or 1 / clients with
  /// `protocol.weighting = "uniform"`. A site has the sum of its clients'.
  /// @throws error if there is no such client or site
  double weight(node_id client) const;

  /// Sends the request `content` to each of `clients`, with this node's round
  /// and buffers, and with its parameters unless `M` has a field `weights`.
  ///
  /// The client of an upload beyond `protocol.max_staleness` counts as missing.
  /// The training metrics of the uploads also count as this node's. The
  /// `version` of a reply is the round of its request. Without any client that
  /// is online, `then` runs when some may have returned: at the next change of
  /// availability, or else after `communication.timeout`.
  /// @param sends_model if false, the request has only `content` and the
  ///   averaged buffers, and clients start from the initial values of all
  ///   parameters that they do not keep
  template <class M>
  void gather(std::vector<node_id> clients, const M& content,
              then_gathered<reply_to<M>> then, wait_options options = {},
              bool sends_model = true) {
    gather(std::move(clients), typed::kind_of<M>, to_fields(content),
           owner_.resolve(std::move(then)), options, sends_model);
  }

  /// Ends all pending calls of `gather` without their continuations.
  void cancel();

  /// Returns the mean of a field, weighted by the senders' `weight`, or the
  /// robust aggregate that `protocol.aggregation` selects. Sites are trusted:
  /// their server always takes the mean.
  /// @throws error if there is no reply, or the field differs in
  ///   shape or is neither float32 nor float64
  template <class M>
  at::Tensor mean(const std::vector<incoming<M>>& replies,
                  at::Tensor M::* field) {
    std::vector<node_id> clients;
    std::vector<at::Tensor> values;
    for (const auto& reply : replies) {
      clients.push_back(reply.from);
      values.push_back(reply.content.*field);
    }
    return mean(clients, values, field_name(field));
  }

  /// Like the `mean` of a field, but for `values`, one for each of `clients`.
  /// Centered clipping starts from the last result of the same `name`.
  at::Tensor mean(std::span<const node_id> clients,
                  std::span<const at::Tensor> values, const std::string& name);

  /// Replaces this node's buffers, if the model has any, with the mean of those
  /// that came with `uploads`.
  template <class M>
  void average_buffers(const std::vector<incoming<M>>& uploads) {
    std::vector<message> added;
    for (const message_origin& upload : uploads)
      added.push_back({.from = upload.from, .values = upload.group_fields_});
    average_buffers(added);
  }

  void start() override;
  bool replaces_start() const override { return is_restored_; }
  void enter_view(const edge_changes& changes) override;
  bool lose(node_id client, const std::string& reason,
            error_code code) override;
  bool regain(node_id client) override;
  void neighbor_finished(node_id client) override;
  void add_metrics(std::vector<metric_value>& metrics) override;

protected:
  // Overloads that take a handler's name; see dynamic_groups.hpp.
  void gather(std::vector<node_id> clients, std::string handler,
              named_values values, continuation then, wait_options options = {},
              bool sends_model = true);
  at::Tensor mean(std::span<const message> replies, const std::string& field);
  void average_buffers(std::span<const message> uploads);

private:
  struct pending_gather {
    wait_id wait = 0;
    continuation then{};
    /// Whether it has no clients, and only pauses until some may be back.
    bool is_pause = false;
    /// The clients that were not called, because they were offline.
    std::vector<node_id> offline{};
    /// If a snapshot may not hold the messages: what to send again after it.
    std::string handler{};
    named_values values{};
    role_base::duration deadline{0};
  };

  static continuation take_replies_of(int64_t number);
  bool is_server() const;
  tier tier_below() const;
  std::span<const neighbor> neighbors_below() const;
  bool is_available(node_id client) const;
  const online_clients& online_now() const;
  role_base::duration pause_length() const;
  void require_reachable_end();
  void send_requests(int64_t number, const std::vector<node_id>& clients,
                     std::string handler, named_values values,
                     const wait_options& options);
  void repeat_gathers();
  void visit_gathers(state_visitor& visitor);
  std::vector<node_id> sample_privately(const std::vector<node_id>& clients,
                                        const wait_options& options) const;
  event aggregate_privately(const event& replies);
  void discard_stale_uploads(event& replies) const;
  void count_contributions(const event& replies);
  void take_replies(const event& replies);
  at::Tensor combine(const aggregation_rule& rule,
                     std::span<const node_id> clients,
                     std::span<const at::Tensor> values,
                     const at::Tensor& center) const;
  void visit_retained(state_visitor& visitor);

  role_base& owner_;
  node_context& node_;
  const federated_options& options_;
  aggregation_rule rule_;
  std::optional<update_codec> codec_;
  std::optional<private_aggregator> privacy_;
  /// Unset if the clients are always online. It catches up with the time
  /// lazily.
  mutable std::optional<online_clients> online_;
  /// The first change of availability after the last gather began, unless that
  /// was a pause.
  role_base::duration unseen_change_ = online_times::never;
  /// When a gather last ended with a reply that had any content.
  role_base::duration answered_at_{0};
  int64_t dropouts_ = 0;
  /// Totals for the metrics of a private run, whose role cannot count them.
  int64_t uploads_ = 0;
  int64_t late_clients_ = 0;
  std::map<int64_t, pending_gather> pending_;
  /// For each client, the number of the last request that it has answered in
  /// time with an upload. The next request carries it, so that the client can
  /// undo the state of a round that missed its deadline.
  std::map<int64_t, int64_t> accepted_;
  /// The last results of `mean`, from which centered clipping starts.
  named_values centers_;
  bool has_started_ = false;
  /// Whether `pending_` comes from a snapshot without messages.
  bool is_restored_ = false;
  /// Caches `weight` by node id until the next view.
  mutable std::vector<double> weights_;
};

} // namespace caps
