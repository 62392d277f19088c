#pragma once

#include "messages/compressed.hpp"
#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"
#include "messages/run_control.hpp"
#include "messages/type_ids.hpp"
#include "messages/types.hpp"
#include "messages/work_report.hpp"
#include "tests/messages/support.hpp"

#include <limits>
#include <tuple>
#include <utility>

// Provides `sample` (an instance with non-default fields) and `fields` (a tuple
// for comparison) for every message type. A missing sample fails
// types_test.cpp. Adding a field breaks the structured binding here until it is
// updated.

namespace caps::test {

/// Handles for samples to refer to.
struct sample_actors {
  caf::actor first;
  caf::actor second;
};

/// Chooses the message type to make a sample of.
template <class T>
struct of {};

/// Calls `f` with an `of` for every message type of this project.
template <class F>
void for_each_message_type(F f) {
  using ids = caf::id_block::caps_messages;
  [&]<size_t... Is>(std::index_sequence<Is...>) {
    (f(of<typename caf::type_by_id<ids::begin + Is>::type>{}), ...);
  }(std::make_index_sequence<ids::end - ids::begin>{});
}

inline metric_value sample(of<metric_value>, const sample_actors&) {
  return {"staleness", "worker 2", 3, -0.0};
}

inline auto fields(const metric_value& x) {
  const auto& [name, of, at, value] = x;
  return std::tuple{name, of, at, value};
}

inline edge_record sample(of<edge_record>, const sample_actors&) {
  return {5, 1 << 30, 17, 2};
}

inline auto fields(const edge_record& x) {
  const auto& [peer, bytes_sent, messages_sent, missed] = x;
  return std::tuple{peer, bytes_sent, messages_sent, missed};
}

inline weighted_peer sample(of<weighted_peer>, const sample_actors&) {
  return {3, 0.25};
}

inline auto fields(const weighted_peer& x) {
  const auto& [id, weight] = x;
  return std::tuple{id, weight};
}

inline sent_on_edge sample(of<sent_on_edge>, const sample_actors&) {
  return {1, 2, 1ull << 40, 4, 5, 7};
}

inline auto fields(const sent_on_edge& x) {
  const auto& [from, to, bytes, messages, waiting, again] = x;
  return std::tuple{from, to, bytes, messages, waiting, again};
}

inline received_on_edge sample(of<received_on_edge>, const sample_actors&) {
  return {2, 1, 0.5, std::numeric_limits<double>::infinity()};
}

inline auto fields(const received_on_edge& x) {
  const auto& [from, to, median, p99] = x;
  return std::tuple{from, to, median, p99};
}

/// Returns the fields of each element.
template <class T>
auto fields(const std::vector<T>& values) {
  std::vector<decltype(fields(values.front()))> result;
  for (const auto& x : values)
    result.push_back(fields(x));
  return result;
}

inline tensor_payload sample(of<tensor_payload>, const sample_actors&) {
  return make_payload<double>(element_type::float64, {2, 2}, {1, -2, 3, 1e9});
}

inline auto fields(const tensor_payload& x) {
  return std::tuple{to_string(x), x};
}

inline message_stamp sample(of<message_stamp>, const sample_actors&) {
  return {7, -1, std::numeric_limits<uint64_t>::max(), 12};
}

inline auto fields(const message_stamp& x) {
  const auto& [source, step, sequence, version] = x;
  return std::tuple{source, step, sequence, version};
}

inline compressed_payload sample(of<compressed_payload>,
                                 const sample_actors& actors) {
  return {1,
          77,
          sample(of<tensor_payload>{}, actors),
          make_payload<uint8_t>(element_type::uint8, {2}, {3, 4}),
          make_payload<float>(element_type::float32, {1}, {2.5f}),
          256,
          99};
}

inline auto fields(const compressed_payload& x) {
  const auto& [kind, numel, values, indices, scales, block, seed] = x;
  return std::tuple{kind, numel, values, indices, scales, block, seed};
}

inline protocol_message sample(of<protocol_message>,
                               const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          message_purpose::request,
          protocol_message::store_reply,
          "upload",
          17,
          15,
          {{{"weights", sample(of<tensor_payload>{}, actors)}},
           {{"count", std::numeric_limits<double>::infinity()}},
           {{"momentum", sample(of<compressed_payload>{}, actors)}},
           {caf::make_message(sample(of<edge_record>{}, actors))}}};
}

inline auto fields(const protocol_message& x) {
  const auto& [stamp, purpose, flags, kind, number, detail, body] = x;
  const auto& [tensors, scalars, compressed, attachments] = body;
  return std::tuple{fields(stamp),
                    purpose,
                    flags,
                    kind,
                    number,
                    detail,
                    tensors.at(0).name,
                    tensors.at(0).value,
                    scalars.at(0).name,
                    scalars.at(0).value,
                    compressed.at(0).name,
                    fields(compressed.at(0).value),
                    fields(attachments.at(0).get_as<edge_record>(0))};
}

inline worker_lost sample(of<worker_lost>, const sample_actors&) {
  return {3, "its process is gone"};
}

inline auto fields(const worker_lost& x) {
  const auto& [worker, text] = x;
  return std::tuple{worker, text};
}

inline node_metrics sample(of<node_metrics>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          2,
          55,
          {sample(of<metric_value>{}, actors)}};
}

inline auto fields(const node_metrics& x) {
  const auto& [stamp, epoch, time, values] = x;
  return std::tuple{fields(stamp), epoch, time, fields(values)};
}

inline work_report sample(of<work_report>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          2,
          5,
          77,
          {{3, contribution::kind::accepted, 4, 6, 1, 0.25}}};
}

inline auto fields(const work_report& x) {
  const auto& [stamp, position, steps, compute_time, contributions] = x;
  std::vector<std::tuple<node_id, int, int64_t, int64_t, int64_t, double>> all;
  for (const auto& [node, what, own, round, staleness, weight] : contributions)
    all.emplace_back(node, static_cast<int>(what), own, round, staleness,
                     weight);
  return std::tuple{fields(stamp), position, steps, compute_time, all};
}

inline node_report sample(of<node_report>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 77,
          sample(of<tensor_payload>{}, actors)};
}

inline auto fields(const node_report& x) {
  const auto& [stamp, time, weights] = x;
  return std::tuple{fields(stamp), time, weights};
}

inline node_event sample(of<node_event>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), -1, "dropped a late message",
          event_severity::degraded, 5};
}

inline auto fields(const node_event& x) {
  const auto& [stamp, time, text, severity, absent] = x;
  return std::tuple{fields(stamp), time, text, severity, absent};
}

inline evaluation_report sample(of<evaluation_report>,
                                const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          3,
          true,
          true,
          5'000'000'000,
          0.25,
          0.75,
          0.125,
          1 << 20,
          99,
          {sample(of<edge_record>{}, actors)},
          sample(of<tensor_payload>{}, actors),
          make_payload<float>(element_type::float32, {1}, {2.5f}),
          33,
          {{"f1", 0.5}},
          4'000'000'000,
          7,
          {{1.5, 0.25, 12}},
          true};
}

inline auto fields(const evaluation_report& report) {
  const auto& [stamp, epoch, final, crashed, time, train_loss, train_accuracy,
               learning_rate, bytes_sent, messages_sent, edges, weights,
               buffers, train_samples, columns, compute_time, batches,
               privacy_events, is_budget_spent] = report;
  std::vector<std::pair<std::string, double>> metrics;
  for (const auto& [name, mean] : columns)
    metrics.emplace_back(name, mean);
  return std::tuple{
    fields(stamp), train_samples, epoch,          final,          crashed,
    time,          train_loss,    train_accuracy, learning_rate,  bytes_sent,
    messages_sent, fields(edges), weights,        buffers,        metrics,
    compute_time,  batches,       privacy_events, is_budget_spent};
}

inline node_finished sample(of<node_finished>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors)};
}

inline auto fields(const node_finished& x) {
  const auto& [stamp] = x;
  return fields(stamp);
}

inline node_failed sample(of<node_failed>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 8,
          "node 7 \"fell\" ünhappily\n"};
}

inline auto fields(const node_failed& x) {
  const auto& [stamp, code, text] = x;
  return std::tuple{fields(stamp), code, text};
}

inline progress sample(of<progress>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 7, 4096, 3};
}

inline auto fields(const progress& x) {
  const auto& [stamp, steps, bytes_sent, messages_sent] = x;
  return std::tuple{fields(stamp), steps, bytes_sent, messages_sent};
}

inline start_training sample(of<start_training>, const sample_actors&) {
  return {7, 30, 25};
}

inline auto fields(const start_training& x) {
  const auto& [elapsed, step, taken_steps] = x;
  return std::tuple{elapsed, step, taken_steps};
}

inline stop_training sample(of<stop_training>, const sample_actors&) {
  return {true};
}

inline auto fields(const stop_training& x) {
  const auto& [takes_snapshot] = x;
  return std::tuple{takes_snapshot};
}

inline model_request sample(of<model_request>, const sample_actors&) {
  return {true};
}

inline auto fields(const model_request& x) {
  const auto& [is_last] = x;
  return std::tuple{is_last};
}

inline evaluation_due sample(of<evaluation_due>, const sample_actors&) {
  return {12};
}

inline auto fields(const evaluation_due& x) {
  const auto& [position] = x;
  return std::tuple{position};
}

inline evaluator_status sample(of<evaluator_status>, const sample_actors&) {
  return {true, true};
}

inline auto fields(const evaluator_status& x) {
  const auto& [confirms_report, must_wait] = x;
  return std::tuple{confirms_report, must_wait};
}

inline deadline_tick sample(of<deadline_tick>, const sample_actors&) {
  return {};
}

inline auto fields(const deadline_tick&) {
  return std::tuple{};
}

inline run_identity sample(of<run_identity>, const sample_actors&) {
  return {"1.0", 1ull << 63, 12, {"mine 0123", "yours 4567"}, "2.5.1"};
}

inline auto fields(const run_identity& x) {
  const auto& [version, layout, data, plugins, pytorch] = x;
  return std::tuple{version, layout, data, plugins, pytorch};
}

inline process_joined sample(of<process_joined>, const sample_actors& actors) {
  return {2, 4711, sample(of<run_identity>{}, actors)};
}

inline auto fields(const process_joined& x) {
  const auto& [process, pid, identity] = x;
  return std::tuple{process, pid, fields(identity)};
}

inline all_joined sample(of<all_joined>, const sample_actors&) {
  return {};
}

inline auto fields(const all_joined&) {
  return std::tuple{};
}

inline process_connected sample(of<process_connected>, const sample_actors&) {
  return {3};
}

inline auto fields(const process_connected& x) {
  const auto& [process] = x;
  return std::tuple{process};
}

inline link_report sample(of<link_report>, const sample_actors& actors) {
  return {2,
          {sample(of<sent_on_edge>{}, actors)},
          {sample(of<received_on_edge>{}, actors)},
          3};
}

inline auto fields(const link_report& x) {
  const auto& [process, sent, received, incarnation] = x;
  return std::tuple{process, fields(sent), fields(received), incarnation};
}

inline process_lost sample(of<process_lost>, const sample_actors&) {
  return {1, "was killed by signal 9", 12'000'000, true};
}

inline auto fields(const process_lost& x) {
  const auto& [process, text, silent, failed] = x;
  return std::tuple{process, text, silent, failed};
}

inline run_over sample(of<run_over>, const sample_actors&) {
  return {-5, "over"};
}

inline auto fields(const run_over& x) {
  const auto& [code, text] = x;
  return std::tuple{code, text};
}

inline drain_request sample(of<drain_request>, const sample_actors&) {
  return {2, {1, 4}, true};
}

inline auto fields(const drain_request& x) {
  const auto& [process, nodes, released] = x;
  return std::tuple{process, nodes, released};
}

inline snapshot_chunk sample(of<snapshot_chunk>, const sample_actors& actors) {
  return {7, sample(of<tensor_payload>{}, actors), true};
}

inline auto fields(const snapshot_chunk& x) {
  const auto& [process, bytes, last] = x;
  return std::tuple{process, bytes, last};
}

inline update_rejected sample(of<update_rejected>,
                              const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), true, "node 3 diverged"};
}

inline auto fields(const update_rejected& x) {
  const auto& [stamp, permanent, text] = x;
  return std::tuple{fields(stamp), permanent, text};
}

inline node_view sample(of<node_view>, const sample_actors& actors) {
  return {4,      17,  {0, 2, 3}, {sample(of<weighted_peer>{}, actors)},
          {2, 3}, 0.5, {3},       true,
          true,   2,   {5}};
}

inline auto fields(const node_view& x) {
  const auto& [number, from_step, live_nodes, in, out, self_weight, reset_peers,
               begins, ends, donor, receivers] = x;
  return std::tuple{number, from_step,   live_nodes,  fields(in),
                    out,    self_weight, reset_peers, begins,
                    ends,   donor,       receivers};
}

inline view_proposal sample(of<view_proposal>, const sample_actors&) {
  return {5, {1, 2}};
}

inline auto fields(const view_proposal& x) {
  const auto& [number, gone] = x;
  return std::tuple{number, gone};
}

inline view_bound sample(of<view_bound>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 7, 8, true};
}

inline auto fields(const view_bound& x) {
  const auto& [stamp, number, step, finished] = x;
  return std::tuple{fields(stamp), number, step, finished};
}

inline state_transfer sample(of<state_transfer>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          7,
          sample(of<tensor_payload>{}, actors),
          make_payload<float>(element_type::float32, {1}, {2.5f}),
          {make_payload<uint8_t>(element_type::uint8, {2}, {7, 255})},
          99};
}

inline auto fields(const state_transfer& x) {
  const auto& [stamp, view, weights, buffers, rest, digest] = x;
  return std::tuple{fields(stamp),   view, fields(weights),
                    fields(buffers), rest, digest};
}

inline sent_in_view sample(of<sent_in_view>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          caf::make_message(sample(of<protocol_message>{}, actors))};
}

inline auto fields(const sent_in_view& x) {
  const auto& [stamp, content] = x;
  return std::tuple{fields(stamp), fields(content.get_as<protocol_message>(0))};
}

inline traced_message sample(of<traced_message>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          true,
          1 << 20,
          17,
          4711,
          3,
          caf::make_message(sample(of<protocol_message>{}, actors))};
}

inline auto fields(const traced_message& x) {
  const auto& [stamp, versioned, bytes, digest, cause, states, content] = x;
  return std::tuple{fields(stamp),
                    versioned,
                    bytes,
                    digest,
                    cause,
                    states,
                    fields(content.get_as<protocol_message>(0))};
}

inline snapshot_marker sample(of<snapshot_marker>,
                              const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 5};
}

inline auto fields(const snapshot_marker& x) {
  const auto& [stamp, number] = x;
  return std::tuple{fields(stamp), number};
}

inline flow_mark sample(of<flow_mark>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors),
          flow_mark::purpose::acknowledgment,
          {3, 1},
          5,
          2};
}

inline auto fields(const flow_mark& x) {
  const auto& [stamp, use, path, number, messages] = x;
  return std::tuple{fields(stamp), use, path, number, messages};
}

inline inject_crash sample(of<inject_crash>, const sample_actors&) {
  return {true};
}

inline auto fields(const inject_crash& x) {
  const auto& [returns] = x;
  return std::tuple{returns};
}

inline pause_node sample(of<pause_node>, const sample_actors&) {
  return {};
}

inline auto fields(const pause_node&) {
  return std::tuple{};
}

inline resume_node sample(of<resume_node>, const sample_actors&) {
  return {};
}

inline auto fields(const resume_node&) {
  return std::tuple{};
}

inline abandon_training sample(of<abandon_training>, const sample_actors&) {
  return {};
}

inline auto fields(const abandon_training&) {
  return std::tuple{};
}

inline partition_links sample(of<partition_links>, const sample_actors&) {
  return {{1, 7}};
}

inline auto fields(const partition_links& x) {
  const auto& [peers] = x;
  return std::tuple{peers};
}

inline heal_links sample(of<heal_links>, const sample_actors&) {
  return {{1, 7}};
}

inline auto fields(const heal_links& x) {
  const auto& [peers] = x;
  return std::tuple{peers};
}

inline nodes_lost sample(of<nodes_lost>, const sample_actors&) {
  return {{1, 7}, "process 1 was killed", 12'000'000};
}

inline auto fields(const nodes_lost& x) {
  const auto& [nodes, text, silent] = x;
  return std::tuple{nodes, text, silent};
}

inline process_rejoined sample(of<process_rejoined>, const sample_actors&) {
  return {{1, 7}};
}

inline auto fields(const process_rejoined& x) {
  const auto& [nodes] = x;
  return std::tuple{nodes};
}

inline node_joined sample(of<node_joined>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 7};
}

inline auto fields(const node_joined& x) {
  const auto& [stamp, view] = x;
  return std::tuple{fields(stamp), view};
}

inline rejoin_request sample(of<rejoin_request>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors)};
}

inline auto fields(const rejoin_request& x) {
  const auto& [stamp] = x;
  return std::tuple{fields(stamp)};
}

inline node_offline sample(of<node_offline>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), true};
}

inline auto fields(const node_offline& x) {
  const auto& [stamp, counters_reset] = x;
  return std::tuple{fields(stamp), counters_reset};
}

inline node_online sample(of<node_online>, const sample_actors& actors) {
  return {sample(of<message_stamp>{}, actors), 7};
}

inline auto fields(const node_online& x) {
  const auto& [stamp, epoch] = x;
  return std::tuple{fields(stamp), epoch};
}

} // namespace caps::test
