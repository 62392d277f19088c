#pragma once

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/core/update_codec.hpp"
#include "actors/protocols/groups/clients/federated_options.hpp"
#include "actors/protocols/groups/clients/hierarchy.hpp"
#include "actors/protocols/groups/clients/private_rounds.hpp"

#include <memory>

namespace caps {

/// The counterpart of `client_group` at a client or a site aggregator. The node
/// has a model only from `begin_round` until it answers; the coordinator stops
/// it when the server has finished. A client of FedAvg:
///
///     void fit(const event& request) { model_.begin_round(request, "train"); }
///     void run(const event& request) {
///       train(model_.local_steps(), {"upload", {{"x", request["weights"]}}});
///     }
///     void upload(const event& done) {
///       model_.upload(done, {{"delta", done.kept["x"] - weights()}});
///     }
class client_model final : public role_part {
public:
  /// The arguments must outlive this object.
  client_model(role& owner, const federated_options& options);

  /// Takes the parameters, buffers and round of a request of
  /// `client_group::gather`, and restarts the optimizer. The operations for an
  /// earlier, unanswered request are discarded. `then` gets the request's
  /// fields.
  /// @throws error if "weights" does not match the model
  void begin_round(const event& request, continuation then);

  /// The steps that `protocol.local_steps` or `local_epochs` ask of a round.
  int64_t local_steps() const;

  /// Whether the upload of the last round in which this node took a step has
  /// arrived in time. Valid from `begin_round` on; true before the first step.
  bool was_accepted() const noexcept { return progress_.was_accepted; }

  /// Ends the round: answers `done.request` with `values`, the buffers and the
  /// training metrics, and releases the model. These are of all steps of a
  /// client's round, or `done.batches` at a site. `protocol.compressor` applies
  /// to the fields of shape [P]. Under client-level privacy, the only field is
  /// "delta", [P].
  /// @throws error if the name of a field starts with '@', or a computation is
  ///   pending
  void upload(const event& done, named_values values);

  /// Like `upload` for an answer that is no result of training, such as a loss.
  /// It sends only `values`, uncompressed.
  /// @throws error under client-level privacy
  void reply(const event& done, named_values values);

  void begin_gradient() override;
  void observe(const gradient_ready& batch) override;
  void end_event() override;

private:
  /// The state, which snapshots omit while it has its initial value.
  struct progress {
    /// The request of the current round; 0 without a model.
    int64_t request = 0;
    /// The last request and round with a step or an upload.
    int64_t trained_request = 0;
    int64_t trained_round = -1;
    /// The node's step when its last gradient is counted.
    int64_t step = 0;
    bool was_accepted = true;
    batch_totals batches{};
    /// Continues `begin_round` after an interrupted computation.
    continuation then{};

    void visit_state(state_visitor& visitor);
  };

  void load(const named_values& values, const request_id& request,
            int64_t round);
  void note_training();
  void answer(const event& done, named_values values, const char* kind,
              std::optional<privacy_permit> permit);

  role& owner_;
  const federated_options& options_;
  /// Null without a compressor.
  std::unique_ptr<update_codec> codec_;
  /// Null unless this client adds the noise of client-level privacy.
  std::unique_ptr<private_uploader> privacy_;
  progress progress_;
};

} // namespace caps
