#pragma once

#include "messages/compressed.hpp"
#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"
#include "messages/run_control.hpp"
#include "messages/tensor_payload.hpp"
#include "messages/traced_message.hpp"
#include "messages/types.hpp"
#include "messages/work_report.hpp"

#include <caf/type_id.hpp>

// Registers the serializable message types with CAF. Every built-in message
// that crosses a process boundary must be listed here.

// CAF 0.17 sends type names, not numbers, so the order below may change.
CAF_BEGIN_TYPE_ID_BLOCK(caps_messages, first_custom_type_id)

  CAF_ADD_TYPE_ID(caps_messages, (caps::tensor_payload))
  CAF_ADD_TYPE_ID(caps_messages, (caps::message_stamp))
  CAF_ADD_TYPE_ID(caps_messages, (caps::compressed_payload))
  CAF_ADD_TYPE_ID(caps_messages, (caps::worker_lost))
  CAF_ADD_TYPE_ID(caps_messages, (caps::metric_value))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_metrics))
  CAF_ADD_TYPE_ID(caps_messages, (caps::work_report))
  CAF_ADD_TYPE_ID(caps_messages, (caps::edge_record))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_report))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_event))
  CAF_ADD_TYPE_ID(caps_messages, (caps::evaluation_report))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_finished))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_failed))
  CAF_ADD_TYPE_ID(caps_messages, (caps::progress))
  CAF_ADD_TYPE_ID(caps_messages, (caps::snapshot_marker))
  CAF_ADD_TYPE_ID(caps_messages, (caps::flow_mark))
  CAF_ADD_TYPE_ID(caps_messages, (caps::start_training))
  CAF_ADD_TYPE_ID(caps_messages, (caps::stop_training))
  CAF_ADD_TYPE_ID(caps_messages, (caps::deadline_tick))
  CAF_ADD_TYPE_ID(caps_messages, (caps::run_identity))
  CAF_ADD_TYPE_ID(caps_messages, (caps::process_joined))
  CAF_ADD_TYPE_ID(caps_messages, (caps::all_joined))
  CAF_ADD_TYPE_ID(caps_messages, (caps::process_connected))
  CAF_ADD_TYPE_ID(caps_messages, (caps::process_lost))
  CAF_ADD_TYPE_ID(caps_messages, (caps::run_over))
  CAF_ADD_TYPE_ID(caps_messages, (caps::sent_on_edge))
  CAF_ADD_TYPE_ID(caps_messages, (caps::received_on_edge))
  CAF_ADD_TYPE_ID(caps_messages, (caps::link_report))
  CAF_ADD_TYPE_ID(caps_messages, (caps::weighted_peer))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_view))
  CAF_ADD_TYPE_ID(caps_messages, (caps::view_proposal))
  CAF_ADD_TYPE_ID(caps_messages, (caps::view_bound))
  CAF_ADD_TYPE_ID(caps_messages, (caps::sent_in_view))
  CAF_ADD_TYPE_ID(caps_messages, (caps::traced_message))
  CAF_ADD_TYPE_ID(caps_messages, (caps::state_transfer))
  CAF_ADD_TYPE_ID(caps_messages, (caps::inject_crash))
  CAF_ADD_TYPE_ID(caps_messages, (caps::pause_node))
  CAF_ADD_TYPE_ID(caps_messages, (caps::resume_node))
  CAF_ADD_TYPE_ID(caps_messages, (caps::abandon_training))
  CAF_ADD_TYPE_ID(caps_messages, (caps::partition_links))
  CAF_ADD_TYPE_ID(caps_messages, (caps::heal_links))
  CAF_ADD_TYPE_ID(caps_messages, (caps::nodes_lost))
  CAF_ADD_TYPE_ID(caps_messages, (caps::process_rejoined))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_joined))
  CAF_ADD_TYPE_ID(caps_messages, (caps::rejoin_request))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_offline))
  CAF_ADD_TYPE_ID(caps_messages, (caps::node_online))
  CAF_ADD_TYPE_ID(caps_messages, (caps::drain_request))
  CAF_ADD_TYPE_ID(caps_messages, (caps::snapshot_chunk))
  CAF_ADD_TYPE_ID(caps_messages, (caps::update_rejected))
  CAF_ADD_TYPE_ID(caps_messages, (caps::protocol_message))
  CAF_ADD_TYPE_ID(caps_messages, (caps::evaluation_due))
  CAF_ADD_TYPE_ID(caps_messages, (caps::evaluator_status))
  CAF_ADD_TYPE_ID(caps_messages, (caps::model_request))

CAF_END_TYPE_ID_BLOCK(caps_messages)
