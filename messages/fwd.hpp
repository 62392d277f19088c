#pragma once

#include <cstdint>

// Node ids and forward declarations of the message types.

namespace caps {

/// Zero-based index of a node in a run.
using node_id = int32_t;

/// The id used for actors that are not nodes, such as the coordinator and
/// evaluator.
constexpr node_id no_node = -1;

class tensor_payload;

struct message_stamp;
struct compressed_payload;
struct worker_lost;
struct weighted_peer;
struct node_view;
struct view_proposal;
struct view_bound;
struct state_transfer;
struct sent_in_view;
struct traced_message;
struct inject_crash;
struct pause_node;
struct resume_node;
struct abandon_training;
struct partition_links;
struct heal_links;
struct nodes_lost;
struct process_rejoined;
struct drain_request;
struct node_joined;
struct rejoin_request;
struct node_offline;
struct node_online;
struct metric_value;
struct node_metrics;
struct edge_record;
struct node_report;
struct node_event;
struct evaluation_report;
struct evaluation_due;
struct evaluator_status;
struct node_finished;
struct node_failed;
struct progress;
struct snapshot_marker;
struct flow_mark;
struct start_training;
struct stop_training;
struct model_request;
struct deadline_tick;
struct node_handle;
struct peer_table;
struct run_identity;
struct process_joined;
struct all_joined;
struct process_connected;
struct process_lost;
struct run_over;
struct sent_on_edge;
struct received_on_edge;
struct link_report;
struct snapshot_chunk;
struct update_rejected;
struct protocol_message;

} // namespace caps
