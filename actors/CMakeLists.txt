# The actors of a run and the built-in protocols.
caps_library(actors OPTIMIZE -O1 PRECOMPILE
  LINK caps::messages caps::models Boost::headers)

caps_sources(actors GROUP core
  protocols/core/attributed.cpp
  protocols/core/channel.cpp
  protocols/core/channel_timers.cpp
  protocols/core/collective_id.cpp
  protocols/core/compressed_payload.cpp
  protocols/core/compression_metrics.cpp
  protocols/core/continuation.cpp
  protocols/core/declared_state.cpp
  protocols/core/gradient_fields.cpp
  protocols/core/handler_scope.cpp
  protocols/core/handler_table.cpp
  protocols/core/in_place_guard.cpp
  protocols/core/message_spec.cpp
  protocols/core/named_values.cpp
  protocols/core/peer_record.cpp
  protocols/core/pending_wait.cpp
  protocols/core/role.cpp
  protocols/core/state_list.cpp
  protocols/core/state_table.cpp
  protocols/core/update_codec.cpp
  protocols/built_in_protocols.cpp)

caps_sources(actors GROUP decentralized
  protocols/groups/neighbors/mixing.cpp
  protocols/groups/neighbors/neighbor_group.cpp
  protocols/groups/neighbors/neighbor_settings.cpp
  protocols/groups/neighbors/replica_codec.cpp
  protocols/groups/neighbors/silence_detector.cpp
  protocols/groups/neighbors/stall_detector.cpp
  protocols/gossip/choco.cpp
  protocols/gossip/gossip.cpp
  protocols/gossip/push_sum.cpp
  protocols/gossip/push_sum_account.cpp
  protocols/gossip/sparta.cpp
  protocols/gossip/d_squared.cpp
  protocols/gossip/dsgd.cpp
  protocols/gossip/gradient_tracking.cpp
  protocols/presets/flow_repair.cpp
  protocols/presets/peer_algorithm.cpp
  protocols/presets/peer_node.cpp
  protocols/presets/peer_role.cpp
  protocols/primal_dual/c_admm.cpp
  protocols/primal_dual/isvr.cpp
  protocols/primal_dual/pdmm_sgd.cpp
  protocols/presets/primal_dual_algorithm.cpp)

caps_sources(actors GROUP federated
  protocols/groups/clients/client_group.cpp
  protocols/groups/clients/client_model.cpp
  protocols/groups/clients/federated_factory.cpp
  protocols/groups/clients/federated_options.cpp
  protocols/groups/clients/round_fields.cpp
  protocols/federated/fedavg.cpp
  protocols/federated/fedbuff.cpp
  protocols/federated/fedprox.cpp
  protocols/federated/hierarchical_fedavg.cpp
  protocols/federated/scaffold.cpp
  protocols/presets/federated_algorithm.cpp
  protocols/presets/federated_nodes.cpp
  protocols/presets/federated_roles.cpp
  protocols/groups/clients/private_rounds.cpp)

caps_sources(actors GROUP collectives
  protocols/groups/ring/bucketed_allreduce.cpp
  protocols/groups/ring/butterfly_reducer.cpp
  protocols/groups/ring/chunk_codec.cpp
  protocols/groups/ring/compressed_allreduce.cpp
  protocols/groups/ring/ring_allreduce.cpp
  protocols/groups/ring/ring_group.cpp
  protocols/groups/ring/ring_links.cpp
  protocols/groups/ring/ring_operation.cpp
  protocols/groups/ring/ring_options.cpp
  protocols/groups/ring/ring_reducer.cpp
  protocols/groups/ring/ring_replica.cpp
  protocols/groups/ring/ring_roster.cpp
  protocols/gossip/ad_psgd.cpp
  protocols/allreduce/allreduce_sgd.cpp
  protocols/local_update/diloco.cpp
  protocols/presets/local_rounds.cpp
  protocols/local_update/local_sgd.cpp
  protocols/presets/round_peer.cpp
  protocols/local_update/slowmo.cpp
  protocols/local_update/noloco.cpp
  protocols/local_update/streaming_diloco.cpp
  protocols/sparse/demo.cpp
  protocols/presets/sparse_updates.cpp
  protocols/sparse/sparseloco.cpp)

caps_sources(actors GROUP servers
  protocols/groups/servers/parameter_server_options.cpp
  protocols/groups/servers/server_group.cpp
  protocols/groups/servers/shard_codec.cpp
  protocols/groups/servers/worker_group.cpp
  protocols/local_update/async_diloco.cpp
  protocols/local_update/easgd.cpp
  protocols/server/async_sgd.cpp
  protocols/server/ringmaster_asgd.cpp
  protocols/server/sync_sgd.cpp
  protocols/presets/synchronous_roles.cpp)

caps_sources(actors GROUP coordination
  network/bandwidth.cpp
  network/burst_scheduler.cpp
  network/flow_model.cpp
  network/network_injector.cpp
  network/network_model.cpp
  network/network_port.cpp
  network/network_topology.cpp
  network/tcp_model.cpp
  coordination/coordinator.cpp
  coordination/host.cpp
  coordination/hub.cpp
  evaluation/evaluator.cpp
  evaluation/stopping_options.cpp
  evaluation/stopping_rule.cpp
  membership/fault_schedule.cpp
  membership/membership.cpp
  membership/membership_record.cpp
  membership/partition_set.cpp
  membership/view_graph.cpp)

caps_sources(actors GROUP node
  clock/virtual_clock.cpp
  clock/virtual_scheduler.cpp
  compute/compute_model.cpp
  compute/compute_pool.cpp
  compute/compute_service.cpp
  compute/device_timeline.cpp
  links/base_graphs.cpp
  links/base_k.cpp
  links/built_in_exchange_schedules.cpp
  links/delay_injector.cpp
  links/link_model.cpp
  links/ring_layout.cpp
  links/link_traffic.cpp
  links/moshpit.cpp
  links/node_grid.cpp
  node/batch_metrics.cpp
  node/event_tracer.cpp
  node/gradient_runner.cpp
  node/gradient_job.cpp
  node/local_trainer.cpp
  node/node_optimizers.cpp
  node/step_sequence.cpp
  node/privacy_budget.cpp
  node/privacy_ledger.cpp
  node/private_gradient.cpp
  node/initial_weights.cpp
  node/join_state.cpp
  node/message_digest.cpp
  node/message_projection.cpp
  node/node.cpp
  node/node_config.cpp
  node/node_membership.cpp
  node/node_messenger.cpp
  node/node_parts.cpp
  node/node_reporter.cpp
  node/node_snapshotter.cpp
  node/node_status.cpp
  node/node_stepper.cpp
  node/outbox.cpp
  node/release_policy.cpp
  node/payload_tensor.cpp
  node/protocol.cpp
  node/running_protocol.cpp
  node/training_state.cpp
  node/view_tracker.cpp
  observation/event_sink.cpp
  observation/metric_aggregate.cpp
  observation/metric_columns.cpp
  observation/metric_set.cpp
  observation/row_state.cpp)
