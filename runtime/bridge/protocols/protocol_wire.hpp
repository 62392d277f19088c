#pragma once

#include "messages/node_id.hpp"

#include <c10/core/ScalarType.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

/// The records that the runtime exchanges with the executor (Python subprocess)
/// of a protocol or compressor; see wire_codec.hpp. A request goes from the
/// runtime to the executor, and declares the type of its answer as `reply`. An
/// operation goes the other way, and declares that type as `result`.
namespace caps::protocol_wire {

// -- the class and its declarations -------------------------------------------

struct flag_option {
  bool value = false;
};

struct integer_option {
  int64_t value = 0;
  std::optional<int64_t> min{};
  std::optional<int64_t> max{};
};

struct real_option {
  double value = 0;
  std::optional<double> min{};
  std::optional<double> max{};
};

struct text_option {
  std::string value{};
  std::vector<std::string> choices{};
  bool is_path = false;
};

/// A key of [protocol], with its default value.
struct option {
  std::string name{};
  std::string doc{};
  std::variant<flag_option, integer_option, real_option, text_option> domain{};
};

struct handler {
  std::string name{};
  bool takes_event = false;
  /// Whether other nodes may call it.
  bool is_remote = false;
};

/// The declarations of a class that do not depend on the values of options.
struct class_description {
  /// "peer", "federated", "compressor", or the group of a `Protocol`.
  std::string kind{};
  /// The SHA-256 of its code.
  std::string digest{};
  /// The digest of each file that was loaded from disk, by path.
  std::map<std::string, std::string> file_digests{};
  std::vector<option> options{};
  std::vector<handler> handlers{};
  /// The members that the class itself defines.
  std::vector<std::string> attributes{};
};

/// The first request, which imports the class.
struct load {
  using reply = class_description;
  std::string entry_point{};
};

/// A `caps_runtime.State`.
struct state_field {
  std::string name{};
  /// "weights", "buffers", "zeros" or "empty"; an empty string if it starts as
  /// the scalar `value`.
  std::string initial{};
  std::variant<flag_option, integer_option, real_option> value{};
  bool per_neighbor = false;
  bool reset_on_view_change = false;
  std::optional<bool> copied_on_join{};
  std::vector<int64_t> shape{};
  std::optional<at::ScalarType> dtype{};
};

/// A `caps_runtime.Field`.
struct message_field {
  std::string name{};
  /// An unset extent is the number of parameters.
  std::vector<std::optional<int64_t>> shape{};
  std::optional<at::ScalarType> dtype{};
  /// Whether `shape` is only an upper limit for each dimension.
  bool is_bounded = false;
  bool is_optional = false;
};

/// A `caps_runtime.Optimizer`.
struct optimizer {
  /// The class attribute that declares it, such as "server_state", and its
  /// name within that attribute.
  std::string attribute{};
  std::string name{};
  /// The key in [protocol] that configures it. If the key is "outer", a task
  /// can supply the optimizer instead.
  std::string key{};
  double learning_rate = 0;
  double momentum = 0;
  bool nesterov = false;

  bool operator==(const optimizer&) const = default;
};

/// How a message field grows with the model, for the large model of `[target]`.
struct field_size {
  std::string name{};
  /// "fixed", "proportional" or "function".
  std::string rule{};
};

/// The fields of this record and of the traits below are attributes of the
/// Python class. protocol.py documents them.
struct capabilities {
  std::optional<bool> elastic_membership{};
  std::optional<bool> client_privacy{};
  std::optional<bool> data_independent{};
  std::optional<bool> needs_gradients{};
  std::optional<bool> needs_shared_parameters{};
  std::optional<bool> uniform_rounds{};
  std::optional<bool> magnifies_updates{};
  std::optional<std::vector<std::string>> changeable_options{};
  std::optional<std::string> non_iid_bias{};
};

struct peer_traits {
  std::string order{};
  double message_vectors = 0;
  bool same_message_to_all = false;
  bool compressible = false;
  bool only_averages = false;
  bool fresh_messages_only = false;
  bool tolerates_drops = false;
  bool needs_undirected_graph = false;
  bool needs_tree = false;
  bool needs_every_step = false;
  bool uses_mixing = false;
  bool uses_optimizer = false;
  bool uses_duals = false;
  std::string zero_sum{};
  double zero_sum_sign = 0;
};

struct federated_traits {
  bool asynchronous = false;
  double broadcast_vectors = 0;
  double upload_vectors = 0;
  bool compressible = false;
  bool uses_server_optimizer = false;
};

struct role_traits {
  std::string group{};
  std::string reported_weights{};
  std::string reported_buffers{};
  std::map<std::string, std::optional<std::vector<message_field>>> messages{};
  bool compressible = false;
  std::vector<std::string> compressed_messages{};
  bool aggregates = false;
  int64_t steps_per_round = 0;
  int64_t fragment_count = 0;
  double message_vectors = 0;
  bool uses_mixing = false;
  bool asynchronous = false;
  bool workers_update = false;
  bool hierarchical = false;
  int64_t sites = 0;
  bool tolerates_drops = false;
  bool needs_whole_tensors = false;
  std::vector<optimizer> optimizers{};
};

struct compressor_traits {
  bool unbiased = false;
  double retained_fraction = 0;
  bool fixed_size = false;
};

/// The declarations of a class that may depend on the values of options.
struct instance_description {
  std::variant<peer_traits, federated_traits, role_traits, compressor_traits>
    traits{};
  protocol_wire::capabilities capabilities{};
  /// The state fields, keyed by the class attribute that declares them, such as
  /// "server_state".
  std::map<std::string, std::vector<state_field>> states{};
  std::vector<std::string> modes{};
  std::vector<field_size> field_sizes{};
};

struct configure {
  using reply = instance_description;
  /// The user's keys and values as a JSON object, which identifies the
  /// instance.
  std::string options{};
};

struct integer {
  int64_t value = 0;
};

/// Calls a function of `field_sizes`.
struct count_elements {
  using reply = integer;
  std::string options{};
  std::string field{};
  std::vector<std::vector<int64_t>> shapes{};
};

/// Tells a task's executor where to find a method; see
/// `model_function::locator`.
struct function_locator {
  std::string entry_point{};
  std::map<std::string, std::string> file_digests{};
  std::string options{};
  std::string name{};
};

// -- the arguments of methods -------------------------------------------------

/// A contiguous tensor in the arena, the memory that both processes share.
struct place {
  at::ScalarType dtype{};
  std::vector<int64_t> shape{};
  /// In bytes.
  size_t offset = 0;
};

struct named_place {
  std::string name{};
  place value{};
};

/// The following records hold the attributes of the classes in nodes.py,
/// role_node.py and messages.py. For a state or a message, they list only the
/// names of the fields. Python fetches the tensors with `get_value`.
struct common_node {
  node_id id = 0;
  double learning_rate = 0;
  std::vector<std::string> state{};
};

struct neighbor {
  node_id id = 0;
  double weight = 0;
  bool fresh = false;
  bool active = false;
  std::vector<std::string> state{};
  std::vector<std::string> message{};
};

struct peer_node {
  common_node common{};
  int64_t nodes = 0;
  int64_t step = 0;
  double self_weight = 0;
  std::vector<neighbor> neighbors{};
};

struct message {
  /// Its Python expression.
  std::string label{};
  std::vector<std::string> names{};
};

struct federated_client {
  common_node common{};
  int64_t clients = 0;
  int64_t round = 0;
  int64_t steps = 0;
  std::vector<std::string> received{};
};

struct client_upload {
  node_id id = 0;
  double weight = 0;
  int64_t steps = 0;
  int64_t staleness = 0;
  message content{};
};

struct federated_server {
  common_node common{};
  int64_t clients = 0;
  int64_t round = 0;
  std::vector<client_upload> uploads{};
};

/// The attributes of `RoleNode` that operations change.
struct progress {
  int64_t step = 0;
  int64_t round = 0;
  double learning_rate = 0;
  bool is_finished = false;
  bool is_computing = false;
  /// In seconds. Unset if client-level privacy hides the time.
  std::optional<double> now{};
};

struct role_node {
  common_node common{};
  /// The class attribute that declares its state.
  std::string attribute{};
  protocol_wire::progress progress{};
  int64_t nodes = 0;
  int64_t steps_total = 0;
  bool is_late_joiner = false;
  /// The offset at which each fragment of the parameters ends.
  std::vector<int64_t> fragment_ends{};
};

struct received_message {
  message content{};
  node_id sender = 0;
  int64_t step = 0;
  uint64_t version = 0;
  int64_t round = 0;
};

struct request_id {
  node_id sender = 0;
  int64_t number = 0;
};

struct event {
  received_message cause{};
  std::vector<received_message> received{};
  std::vector<node_id> missing{};
  std::vector<std::string> kept{};
  std::optional<request_id> request{};
  int64_t steps = 0;
  int64_t samples = 0;
  std::optional<int64_t> correct{};
};

/// The size and dtype of the uncompressed vector.
struct compressor_input {
  int64_t numel = 0;
  at::ScalarType dtype{};
};

struct node_setting {
  node_id id = 0;
  int64_t nodes = 0;
  bool is_server = false;
  std::vector<node_id> in_neighbors{};
  std::vector<node_id> out_neighbors{};
  bool directed = false;
  bool shared_init = false;
  double learning_rate = 0;
  std::vector<std::vector<int64_t>> shapes{};
};

struct text_lines {
  std::vector<std::string> lines{};
};

/// Calls the method of this name. Each line of the reply is a key in TOML.
struct scenario_defaults {
  using reply = text_lines;
  std::string options{};
  int64_t nodes = 0;
};

/// Calls the method of this name.
struct scenario_warnings {
  using reply = text_lines;
  std::string options{};
  node_setting setting{};
};

// -- the results of operations ------------------------------------------------

struct nothing {};

/// Raises an exception at the line that has started the operation.
struct refusal {
  std::string text{};
};

struct flag {
  bool value = false;
};

struct real {
  double value = 0;
};

struct seed {
  uint64_t value = 0;
};

struct node_list {
  std::vector<node_id> ids{};
};

struct name_list {
  std::vector<std::string> names{};
};

struct mixing_weights {
  std::map<node_id, double> by_node{};
};

struct parameter {
  std::string name{};
  std::vector<int64_t> shape{};
};

struct parameter_list {
  std::vector<parameter> parameters{};
};

struct slice_status {
  int64_t offset = 0;
  int64_t numel = 0;
  uint64_t version = 0;
  bool is_pending = false;
  bool is_finished = false;
};

struct slice_list {
  std::vector<slice_status> slices{};
};

struct worker {
  node_id id = 0;
  int64_t steps = 0;
  bool is_active = false;
  bool is_waiting = false;
};

struct worker_list {
  std::vector<worker> workers{};
};

struct round_options {
  int64_t per_round = 0;
  int64_t buffer_size = 0;
  int64_t site_rounds = 0;
};

// -- a call of a method -------------------------------------------------------

struct returned {
  std::vector<named_place> values{};
  /// Entry i lists the labels of the values that the method read after i
  /// operations. `get_value` does not count as an operation.
  std::vector<std::vector<std::string>> reads{};
};

/// Runs a method. Before its reply, the executor sends any number of
/// operations, and waits for the `answer` to each.
struct call_method {
  using reply = returned;
  std::string options{};
  std::string method{};
  std::vector<std::variant<peer_node, neighbor, message, federated_client,
                           federated_server, role_node, event, compressor_input,
                           node_setting>>
    arguments{};
  uint64_t seed = 0;
  /// Whether the method returns named values.
  bool returns = false;
  /// The offset of the arena's unused part.
  size_t free = 0;
  /// The values that the method will probably read before its next operation,
  /// keyed by label.
  std::map<std::string, place> prefetched{};
};

struct answer {
  /// The `result` of the operation, or a refusal.
  std::variant<nothing, refusal, place, flag, integer, real, seed, node_list,
               name_list, mixing_weights, parameter_list, progress, slice_list,
               worker_list, round_options>
    outcome{};
  size_t free = 0;
  std::map<std::string, place> prefetched{};
};

// -- the operations of nodes.py, which documents them -------------------------

struct get_value {
  using result = place;
  std::string label{};
  /// The offset of the arena's unused part. The executor may have advanced it
  /// by storing arguments of its next operation.
  size_t free = 0;
};

struct set_value {
  using result = nothing;
  std::string label{};
  place value{};
};

struct optimizer_step {
  using result = nothing;
  place direction{};
};

struct layout {
  using result = parameter_list;
};

struct shared_seed {
  using result = seed;
  std::string purpose{};
};

struct average {
  using result = place;
  std::string field{};
  place own{};
};

struct average_weights {
  using result = nothing;
};

struct average_state {
  using result = nothing;
  std::string field{};
};

struct record_flow {
  using result = nothing;
  node_id neighbor = 0;
  std::string field{};
  double factor = 0;
  place own{};
};

struct set_message {
  using result = nothing;
  node_id neighbor = 0;
  std::vector<named_place> values{};
};

struct mean_of_field {
  using result = place;
  std::string field{};
};

struct mean_of_values {
  using result = place;
  std::vector<place> values{};
};

// -- the operations of role_node.py -------------------------------------------

/// The handler to call when an operation completes, and the values that it gets
/// back.
struct continuation {
  std::string handler{};
  std::vector<named_place> kept{};
};

struct wait_limits {
  std::optional<int64_t> quorum{};
  int64_t grace_nanoseconds = 0;
  std::optional<int64_t> deadline_nanoseconds{};
};

struct get_progress {
  using result = progress;
};

struct in_neighbors {
  using result = mixing_weights;
};

struct out_neighbors {
  using result = node_list;
};

struct is_available {
  using result = flag;
  node_id node = 0;
};

struct state_of {
  using result = name_list;
  node_id neighbor = 0;
};

struct optimizer_state {
  using result = place;
  std::string name{};
};

struct set_optimizer_state {
  using result = nothing;
  std::string name{};
  place value{};
};

struct log_metric {
  using result = nothing;
  std::string name{};
  double value = 0;
};

struct outer_step {
  using result = place;
  std::string optimizer{};
  /// Unset for all parameters.
  std::optional<size_t> fragment{};
  place weights{};
  place direction{};
};

struct aggregate {
  using result = place;
  std::vector<place> vectors{};
  place center{};
};

struct gradient {
  using result = nothing;
  bool same_batch = false;
  continuation then{};
};

struct compute {
  using result = nothing;
  std::string method{};
  double cost = 0;
  int64_t batches = 0;
  bool same_batch = false;
  std::vector<named_place> values{};
  continuation then{};
};

struct train {
  using result = nothing;
  int64_t steps = 0;
  /// Empty for the optimizer's step.
  std::string update{};
  continuation then{};
};

struct evaluate {
  using result = nothing;
  std::optional<int64_t> batches{};
  continuation then{};
};

struct interrupt {
  using result = nothing;
  continuation then{};
};

struct finish_step {
  using result = flag;
};

struct finish {
  using result = nothing;
};

struct send {
  using result = nothing;
  node_id to = 0;
  std::string handler{};
  std::vector<named_place> values{};
};

struct request {
  using result = integer;
  node_id to = 0;
  std::string handler{};
  wait_limits limits{};
  bool required = false;
  std::vector<named_place> values{};
  continuation then{};
};

struct gather {
  using result = integer;
  std::vector<node_id> nodes{};
  std::string handler{};
  wait_limits limits{};
  std::vector<named_place> values{};
  continuation then{};
};

struct reply {
  using result = nothing;
  std::optional<request_id> to{};
  std::string kind{};
  std::vector<named_place> values{};
};

struct post {
  using result = nothing;
  std::vector<node_id> nodes{};
  std::string kind{};
  int64_t round = 0;
  bool best_effort = false;
  std::vector<named_place> values{};
};

struct collect {
  using result = integer;
  std::vector<node_id> nodes{};
  std::string kind{};
  int64_t round = 0;
  bool best_effort = false;
  wait_limits limits{};
  continuation then{};
};

struct after {
  using result = integer;
  int64_t nanoseconds = 0;
  continuation then{};
};

struct cancel {
  using result = nothing;
  int64_t wait = 0;
};

struct local_steps {
  using result = integer;
};

struct was_accepted {
  using result = flag;
};

struct upload {
  using result = nothing;
  std::vector<named_place> values{};
};

// -- the operations of groups.py ----------------------------------------------

struct group_average {
  using result = nothing;
  place own{};
  continuation then{};
};

struct all_gather {
  using result = nothing;
  std::vector<named_place> values{};
  continuation then{};
};

struct exchange {
  using result = nothing;
  std::vector<named_place> values{};
  continuation then{};
};

struct exchange_each {
  using result = nothing;
  std::map<node_id, std::vector<named_place>> values{};
  continuation then{};
};

struct pull {
  using result = nothing;
  continuation then{};
};

struct push {
  using result = nothing;
  /// Empty to adopt the servers' parameters.
  std::string merge{};
  place vector{};
  continuation then{};
};

struct pseudo_gradient {
  using result = place;
};

struct round_length {
  using result = integer;
  int64_t steps = 0;
};

struct list_slices {
  using result = slice_list;
};

struct slice_parameters {
  using result = place;
  size_t slice_index = 0;
};

struct push_to {
  using result = nothing;
  size_t slice_index = 0;
  place values{};
  continuation then{};
};

struct list_workers {
  using result = worker_list;
};

struct reply_to_worker {
  using result = nothing;
  node_id worker = 0;
  std::vector<named_place> values{};
};

struct weigh_gradient {
  using result = place;
  node_id worker = 0;
  place gradient{};
};

struct aggregate_workers {
  using result = place;
  std::map<node_id, place> vectors{};
};

struct finish_update {
  using result = flag;
  int64_t steps = 0;
};

struct get_round_options {
  using result = round_options;
};

struct list_clients {
  using result = node_list;
};

struct available_clients {
  using result = node_list;
};

struct sample_clients {
  using result = node_list;
  int64_t count = 0;
};

struct client_weight {
  using result = real;
  node_id client = 0;
};

struct gather_clients {
  using result = nothing;
  std::vector<node_id> clients{};
  std::string handler{};
  wait_limits limits{};
  bool send_model = false;
  std::vector<named_place> values{};
  continuation then{};
};

struct mean_of_clients {
  using result = place;
  std::vector<node_id> clients{};
  std::string field{};
  std::vector<place> values{};
};

} // namespace caps::protocol_wire
