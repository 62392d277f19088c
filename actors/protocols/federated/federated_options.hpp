#pragma once

#include "models/compression/stream_compressor.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/rules/aggregation.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace caps {

/// The properties of a `federated_algorithm`.
struct federated_traits {
  /// Without rounds in lock step: a client that has uploaded is replaced at
  /// once, and the server aggregates every `protocol.buffer_size` uploads.
  bool asynchronous = false;
  /// Sizes of the messages in multiples of the parameters, for cost estimates.
  double broadcast_vectors = 1;
  double upload_vectors = 1;
  /// Whether `protocol.compressor` may compress an upload's fields of shape
  /// [P].
  bool compressible = true;
  /// Whether the server optimizer, `protocol.outer`, has an effect.
  bool uses_server_optimizer = true;
};

/// The keys of [protocol] that every `federated_algorithm` has.
struct federated_options {
  /// Clients that train at the same time; 0 for all.
  int64_t concurrency = 0;
  /// Uploads per server update of an asynchronous algorithm.
  int64_t buffer_size = 10;
  int64_t local_epochs = 1;
  /// Overrides `local_epochs` unless 0.
  int64_t local_steps = 0;
  /// Time limit of a synchronous round; 0 for none.
  std::chrono::nanoseconds deadline{0};
  /// "samples" or "uniform".
  std::string weighting = "samples";
  aggregation_rule aggregation{};
  outer_optimizer_choice outer{{.learning_rate = 1}};
  compressor_choice compression{};

  void describe(option_visitor& visitor, const federated_traits& traits);

  /// @param clients number of clients in the run
  /// @throws input_error if options conflict
  void check(const federated_traits& traits, int64_t clients) const;
};

} // namespace caps
