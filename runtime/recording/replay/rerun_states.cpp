// Provides the exact state of any node at any event by re-executing the
// recording as far as needed. The debugger and the viewer use it for "exact"
// states. A position is the sequence number of the last handled event. To make
// stepping back fast, it caches node states, and keeps snapshots of all nodes
// (restart points) in memory.

#include "runtime/recording/replay/rerun_states.hpp"

#include "actors/observation/event_sink.hpp"
#include "actors/protocols/core/field_types.hpp"
#include "actors/protocols/core/role_base.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/printable.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/rounding.hpp"
#include "runtime/recording/replay/job_replay.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

namespace caps {

namespace {

/// Whether an event differs only in computed values, and was recorded under
/// other rounding.
bool is_explained_by_rounding(recording_file& file, const divergence& found) {
  if (!found.now)
    return false;
  auto expected = found.recorded;
  expected.digest = found.now->digest;
  expected.state = found.now->state;
  expected.loss = found.now->loss;
  expected.norm = found.now->norm;
  return differences(expected, *found.now).empty()
         && describe_other_rounding(file, expected.sequence - 1);
}

std::vector<double> tensor_elements(const at::Tensor& tensor) {
  auto host = tensor.cpu().to(at::kDouble).contiguous();
  auto data = host.data_ptr<double>();
  return {data, data + host.numel()};
}

bool has_numbers(const state_inspector::field& field) {
  return !field.is_opaque && field.value.numel() > 0;
}

std::vector<named_tensor>
copy_numbers(const std::vector<state_inspector::field>& all) {
  std::vector<named_tensor> result;
  for (const auto& field : all)
    if (has_numbers(field))
      result.push_back({field.label(), field.value.clone()});
  return result;
}

/// Appends the state of the node that has just handled `handled`.
void extend_history(state_history& history, node& owner,
                    const event_row& handled) {
  auto add = [&](const std::string& name, double value, bool is_norm,
                 bool is_of_one_neighbor) {
    auto& curve = history.fields[name];
    curve.is_norm = curve.is_norm || is_norm;
    curve.is_of_one_neighbor = is_of_one_neighbor;
    curve.points.push_back({handled.destination, handled.sequence, handled.time,
                            handled.node_step, value});
  };
  std::map<std::string, double> squares_over_neighbors;
  for (const auto& field : own_protocol_state(owner)) {
    if (!has_numbers(field))
      continue;
    auto is_norm = field.value.dim() > 0;
    auto elements = field.value.to(at::kDouble);
    auto value = (is_norm ? elements.norm() : elements).item<double>();
    add(field.label(), value, is_norm, field.neighbor_id.has_value());
    if (field.neighbor_id)
      squares_over_neighbors[field.name] += value * value;
  }
  for (const auto& [name, squares] : squares_over_neighbors)
    add(name, std::sqrt(squares), true, false);
}

std::vector<state_tensor> widen_parts(const std::vector<named_tensor>& parts) {
  std::vector<state_tensor> result;
  for (const auto& part : parts)
    result.push_back({part.name, part.value.sizes().vec(),
                      tensor_elements(part.value),
                      !part.value.is_floating_point()});
  return result;
}

/// Splits a flat vector into its named parameters or buffers.
template <class Entries>
std::vector<state_tensor> cut(const at::Tensor& flat, const Entries& entries) {
  auto values = tensor_elements(flat);
  std::vector<state_tensor> result;
  for (const auto& entry : entries) {
    auto first = values.begin() + entry.offset;
    result.push_back({entry.name, entry.shape, {first, first + entry.numel}});
  }
  return result;
}

} // namespace

std::vector<state_inspector::field> own_protocol_state(node& owner) {
  if (auto running = dynamic_cast<role_base*>(owner.current_protocol()))
    return running->declared_state().inspect_own();
  return {};
}

rerun_states::rerun_states(recording_file& file, const run_plan& plan,
                           options config)
  : file_(file), plan_(plan), options_(config),
    inputs_(load_rerun_inputs(file, plan)),
    snapshot_interval_(config.snapshot_every
                       * static_cast<int64_t>(plan.nodes.size())) {
  restart(nullptr);
}

std::optional<node_state> rerun_states::find(state_kind kind, int64_t node,
                                             int64_t position) {
  auto id = static_cast<node_id>(file_.node(node).id);
  position = std::clamp<int64_t>(position, 0, file_.last());
  if (kind == state_kind::declared)
    return declared_state(id, position);
  plan_.facts.require_model("reading a node's tensors");
  auto found = kind == state_kind::gradient ? find_gradient(id, position)
                                            : find_cached(kind, id, position);
  if (found == nullptr) {
    if (kind == state_kind::gradient)
      return std::nullopt;
    go_to(position);
    cache_initial_state(id);
    found = find_cached(kind, id, position);
  }
  auto step = found->step;
  // A node may count a step in a later event than the one that updated it.
  if (kind != state_kind::gradient && found->sequence < position) {
    query later{file_,
                "SELECT node_step FROM event WHERE sequence BETWEEN ? AND "
                "? AND destination = ? ORDER BY sequence DESC LIMIT 1"};
    later.bind(found->sequence).bind(position).bind(node);
    step = later.first_integer().value_or(found->step);
  }
  return node_state{node, found->sequence, step, /*exact=*/true,
                    parts(kind, id, *found)};
}

std::unique_ptr<replayed_gradient> rerun_states::gradient_of(int64_t event) {
  if (!plan_.training.disclosures.allows(disclosure::batch_statistics))
    throw input_error("[privacy] withholds the results of single batches");
  auto row = find_event(file_, event);
  if (!row || row->kind != event_kind::gradient_ready || !row->cause
      || !plan_.facts.has_model)
    throw input_error(fmt::format("event {} has no batch", event));
  const auto* job = node_at(row->destination, event - 1).completed_job();
  if (job != nullptr && job->batches.empty()) { // a run snapshot omits them
    go_to(*row->cause - 1);
    advance(event - 1);
  }
  auto& node = rerun_->at(row->destination);
  if (job = node.completed_job(); job == nullptr || job->batches.empty()
                                  || job->function || job->only_evaluates)
    throw input_error(fmt::format("event {} has no batch", event));
  return replay_of(*job, node.training().vectors().all_buffers());
}

/// Any event may change the protocol's state, so this does not use the cache.
node_state rerun_states::declared_state(node_id id, int64_t position) {
  auto& node = node_at(id, position);
  auto fields = own_protocol_state(node);
  node_state result{id, position, node.step(), true,
                    widen_parts(copy_numbers(fields))};
  for (const auto& field : fields)
    if (field.text)
      result.texts[field.label()] = printable(*field.text);
  return result;
}

std::shared_ptr<const state_history> rerun_states::history() {
  if (history_)
    return history_;
  // Count each node's events first, to derive its sampling stride.
  std::map<int64_t, int64_t> totals;
  query counts{
    file_,
    "SELECT destination, count(*) FROM event WHERE sequence <= ? GROUP BY 1"};
  for (counts.bind(file_.last()); counts.next();)
    totals[counts.integer(0).value_or(-1)] = counts.number(1);
  auto remaining = totals;
  // Sample every n-th event of a node. Counting down ensures that its last
  // event is among them.
  auto result = std::make_shared<state_history>();
  go_to(0);
  advance(file_.last(), [&](const event_row& handled) {
    auto id = handled.destination;
    auto every = 1 + (totals[id] - 1) / state_history::points_per_node;
    if (--remaining[id] % every == 0)
      extend_history(*result, rerun_->at(id), handled);
  });
  return history_ = std::move(result);
}

message_contents rerun_states::message_at(int64_t event) {
  caf::message content;
  if (auto row = find_event(file_, event)) {
    node_at(row->destination, event - 1);
    content = rerun_->content_for(*row);
  }
  if (!content.match_elements<protocol_message>())
    throw input_error(
      fmt::format("event {} is not a message of the protocol", event));
  const auto& body = content.get_as<protocol_message>(0).body;
  auto values = to_values(body, at::kCPU);
  message_contents result;
  std::vector<named_tensor> numbers;
  // A string travels as a tensor whose name has a suffix; show it as text.
  for (const auto& field : values.fields()) {
    if (field.name.ends_with(typed::text_suffix)) {
      auto name = field.name.substr(0, field.name.rfind(typed::text_suffix));
      std::string text;
      typed::take(values, name, text);
      result.encoded.emplace_back(name, fmt::format("'{}'", printable(text)));
    } else if (field.value.numel() > 0) {
      numbers.push_back({field.name, field.value});
    }
  }
  result.plain = widen_parts(numbers);
  for (const auto& [name, payload] : body.compressed)
    result.encoded.emplace_back(
      name,
      fmt::format("{} elements, compressed to {} bytes", payload.numel,
                  payload.values.size_bytes() + payload.indices.size_bytes()
                    + payload.scales.size_bytes()));
  for (size_t i = 0; i < body.attachments.size(); ++i)
    result.encoded.emplace_back(
      fmt::format("attachment {}", i),
      caf::to_string(body.attachments[i]).substr(0, 200));
  return result;
}

std::optional<expected_message> rerun_states::expected_by(int64_t id,
                                                          int64_t position) {
  auto& owner = node_at(id, position);
  auto pending = owner.waits();
  if (pending.empty()
      || dynamic_cast<role_base&>(*owner.current_protocol()).has_computation())
    return {};
  auto oldest = std::ranges::min_element(pending, {}, &waiting::since);
  return expected_message{oldest->from, oldest->since.count()};
}

node& rerun_states::node_at(int64_t node, int64_t position) {
  auto id = static_cast<node_id>(file_.node(node).id);
  position = std::clamp<int64_t>(position, 0, file_.last());
  if (position != rerun_->position())
    go_to(position);
  return rerun_->at(id);
}

preset_weights rerun_states::vectors(int64_t node, int64_t position) {
  auto id = static_cast<node_id>(file_.node(node).id);
  auto found = find_cached(state_kind::buffers, id, position);
  // The recording does not tell when buffers changed before a run snapshot.
  if (found != nullptr && position >= cached_since_)
    return {found->weights, found->buffers};
  const auto& now = node_at(id, position).training().vectors();
  return {now.weights().read(), now.all_buffers()};
}

std::vector<named_tensor> rerun_states::gradient(int64_t node,
                                                 int64_t position) {
  auto found
    = find_gradient(static_cast<node_id>(file_.node(node).id), position);
  return found != nullptr ? found->gradient : std::vector<named_tensor>{};
}

int64_t rerun_states::last_gradient_event(node_id id, int64_t position) const {
  query last{file_, "SELECT sequence FROM event WHERE sequence <= ? AND "
                    "destination = ? AND kind = 'gradient_ready' ORDER BY "
                    "sequence DESC LIMIT 1"};
  return last.bind(position).bind(id).first_integer().value_or(0);
}

const rerun_states::cached_state*
rerun_states::find_gradient(node_id id, int64_t position) {
  auto event = last_gradient_event(id, position);
  if (event < 1)
    return nullptr;
  auto cached = [&]() -> const cached_state* {
    auto entry = find_cached(state_kind::gradient, id, event);
    return entry && entry->sequence == event && !entry->gradient.empty()
             ? entry
             : nullptr;
  };
  // The gradient is cached only when its event is executed, so step over that
  // event again.
  if (cached() == nullptr) {
    go_to(event - 1);
    advance(event);
  }
  return cached();
}

std::vector<named_tensor> rerun_states::pending_gradient(node_id id) {
  const auto* job = id >= 0 && id < rerun_->nodes()
                      ? rerun_->at(id).completed_job()
                      : nullptr;
  if (job == nullptr || !job->tensors.gradient.defined())
    return {};
  std::vector<named_tensor> result;
  auto add = [&](const parameter_layout& layout, const at::Tensor& flat) {
    for (const auto& entry : layout.entries())
      result.push_back(
        {entry.name,
         flat.narrow(0, entry.offset, entry.numel).view(entry.shape)});
  };
  add(plan_.model->layout(), job->tensors.gradient);
  if (job->personal_gradient.defined())
    add(*plan_.model->describe().personal, job->personal_gradient);
  return result;
}

void rerun_states::go_to(int64_t position) {
  // Start from the latest of three states that are not past `position`: the
  // current rerun, a snapshot in memory, and a run snapshot in the recording.
  auto next = restart_points_.upper_bound(position);
  const restart_point* nearest
    = next == restart_points_.begin() ? nullptr : &std::prev(next)->second;
  auto nearest_position = nearest == nullptr ? 0 : nearest->state.position;
  auto here = rerun_->position();
  auto from
    = here <= position ? std::max(here, nearest_position) : nearest_position;
  if (!restart_from_file(position, from) && from != here)
    restart(nearest);
  advance(position);
}

void rerun_states::restart(const restart_point* from) {
  rerun_.reset();
  if (from == nullptr)
    adopt_rerun(std::make_unique<rerun>(plan_, options_.threads, inputs_), {});
  else
    adopt_rerun(
      std::make_unique<rerun>(plan_, options_.threads, inputs_, from->state),
      from->newest);
}

bool rerun_states::restart_from_file(int64_t position, int64_t after) {
  if (!uses_stored_)
    return false;
  auto state = run_snapshot_before(file_, position + 1, after);
  if (!state)
    return false;
  std::unique_ptr<rerun> replay;
  try {
    replay = std::make_unique<rerun>(plan_, options_.threads, inputs_, *state);
  } catch (const input_error&) {
    uses_stored_ = false; // written by another program version
    return false;
  }
  // A cached state is labeled with the last event that changed the node, which
  // the run snapshot does not store.
  std::map<node_id, int64_t> newest;
  query last{file_, "SELECT destination, max(sequence) FROM event WHERE "
                    "sequence <= ? AND (state IS NOT NULL OR kind = "
                    "'gradient_ready') GROUP BY 1"};
  for (last.bind(state->position); last.next();)
    newest[last.node(0)] = last.number(1);
  adopt_rerun(std::move(replay), std::move(newest));
  return true;
}

void rerun_states::adopt_rerun(std::unique_ptr<rerun> replay,
                               std::map<node_id, int64_t> newest) {
  caches_.clear();
  bytes_ = 0;
  rerun_ = std::move(replay);
  cached_since_ = rerun_->position();
  for (auto id : rerun_->spawned())
    cache_state(id, newest[id]);
}

void rerun_states::cache_initial_state(node_id id) {
  if (id >= 0 && id < rerun_->nodes() && !caches_.contains(id))
    cache_state(id, 0);
}

void rerun_states::advance(
  int64_t position,
  const std::function<void(const event_row&)>& after_event) try {
  event_reader rows{file_, rerun_->position() + 1};
  for (event_row event; rerun_->position() < position && rows.next(event);) {
    file_.guard().check();
    auto id = event.destination;
    cache_initial_state(id);
    auto gradient = event.kind == event_kind::gradient_ready
                      ? pending_gradient(id)
                      : std::vector<named_tensor>{};
    if (auto found = rerun_->handle(event);
        found && !is_explained_by_rounding(file_, *found))
      throw divergence_error(file_.path(), *found);
    // Cache a state only if the event changed it. The event's row does not show
    // a change of the buffers, so compare them.
    if (event.state || event.kind == event_kind::gradient_ready
        || !rerun_->at(id).training().vectors().all_buffers().equal(
          caches_.at(id).states.back().buffers))
      cache_state(id, event.sequence, std::move(gradient));
    auto last = restart_points_.empty() ? 0 : restart_points_.rbegin()->first;
    if (takes_snapshots_ && event.sequence >= last + snapshot_interval_
        && rerun_->is_settled())
      take_snapshot();
    if (after_event)
      after_event(event);
  }
} catch (const error&) {
  restart(nullptr); // the nodes may no longer match the recording
  throw;
}

void rerun_states::take_snapshot() {
  restart_point added;
  try {
    added.state = rerun_->save();
  } catch (const error&) {
    // The rerun cannot be saved, for example because a pending message has an
    // unregistered type. Continue without snapshots.
    takes_snapshots_ = false;
    return;
  }
  for (const auto& [id, cache] : caches_)
    added.newest[id] = cache.states.back().sequence;
  restart_point_bytes_ += added.state.size_bytes();
  restart_points_.emplace(rerun_->position(), std::move(added));
  if (restart_point_bytes_ <= options_.snapshot_memory)
    return;
  // Double the interval and drop every other snapshot.
  snapshot_interval_ *= 2;
  restart_point_bytes_ = 0;
  bool keep = false;
  for (auto i = restart_points_.begin(); i != restart_points_.end();
       keep = !keep)
    if (keep)
      restart_point_bytes_ += (i++)->second.state.size_bytes();
    else
      i = restart_points_.erase(i);
}

void rerun_states::cache_state(node_id id, int64_t sequence,
                               std::vector<named_tensor> gradient) {
  auto& training = rerun_->at(id).training();
  auto& vectors = training.vectors();
  cached_state entry{.sequence = sequence,
                     .step = training.step(),
                     .weights = vectors.weights().read(),
                     .gradient = std::move(gradient),
                     .buffers = vectors.all_buffers(),
                     .optimizer = {}};
  state_inspector inspector;
  training.optimizer().visit_state(inspector);
  entry.optimizer = copy_numbers(inspector.fields());
  bytes_ += entry.bytes();
  caches_[id].states.push_back(std::move(entry));
  while (bytes_ > options_.memory && evict_one())
    ;
}

size_t rerun_states::cached_state::bytes() const {
  auto result = weights.nbytes();
  if (buffers.defined())
    result += buffers.nbytes();
  for (const auto* tensors : {&gradient, &optimizer})
    for (const auto& part : *tensors)
      result += part.value.nbytes();
  return result;
}

bool rerun_states::evict_one() {
  // Keep each node's newest state intact. Reduce the other entries to their
  // parameters, oldest first, before evicting any.
  auto caches = std::views::values(caches_);
  auto& oldest_full
    = *std::ranges::min_element(caches, {}, [](const node_cache& cache) {
        return cache.weights_only + 1 < cache.states.size()
                 ? cache.states[cache.weights_only].sequence
                 : INT64_MAX;
      });
  if (oldest_full.weights_only + 1 < oldest_full.states.size()) {
    auto& entry = oldest_full.states[oldest_full.weights_only++];
    bytes_ -= entry.bytes();
    entry.gradient.clear();
    entry.buffers = at::Tensor{};
    entry.optimizer.clear();
    bytes_ += entry.bytes();
    return true;
  }
  auto& oldest = *std::ranges::min_element(
    caches, {}, [](const node_cache& cache) {
      return cache.weights_only > 0 ? cache.states.front().sequence : INT64_MAX;
    });
  if (oldest.weights_only == 0)
    return false;
  bytes_ -= oldest.states.front().bytes();
  oldest.states.pop_front();
  --oldest.weights_only;
  return true;
}

const rerun_states::cached_state*
rerun_states::find_cached(state_kind kind, node_id id, int64_t position) const {
  if (position > rerun_->position() || !caches_.contains(id))
    return nullptr;
  const auto& cache = caches_.at(id);
  auto next = std::ranges::upper_bound(cache.states, position, {},
                                       &cached_state::sequence);
  if (next == cache.states.begin())
    return nullptr;
  auto index = static_cast<size_t>(next - cache.states.begin()) - 1;
  if (index < cache.weights_only && kind != state_kind::weights)
    return nullptr;
  return &cache.states[index];
}

std::vector<state_tensor> rerun_states::parts(state_kind kind, node_id id,
                                              const cached_state& entry) const {
  auto layout = layout_of(plan_, id);
  switch (kind) {
    case state_kind::weights:
      return cut(entry.weights, layout.entries());
    case state_kind::gradient:
      return widen_parts(entry.gradient);
    case state_kind::buffers:
      return cut(entry.buffers, layout.buffers());
    default:
      return widen_parts(entry.optimizer);
  }
}

states_on_demand::states_on_demand(recording_file& file, run_plan plan,
                                   size_t threads)
  : file_(file), plan_(std::move(plan)), threads_(threads) {}

std::optional<node_state> states_on_demand::find(state_kind kind, int64_t node,
                                                 int64_t position) {
  return with_states(
    [&](rerun_states& states) { return states.find(kind, node, position); });
}

std::unique_ptr<replayed_gradient>
states_on_demand::gradient_of(int64_t event) {
  return with_states(
    [&](rerun_states& states) { return states.gradient_of(event); });
}

std::shared_ptr<const state_history> states_on_demand::history() {
  return with_states([](rerun_states& states) { return states.history(); });
}

std::optional<expected_message>
states_on_demand::expected_by(int64_t id, int64_t position) {
  return with_states(
    [&](rerun_states& states) { return states.expected_by(id, position); });
}

message_contents states_on_demand::message_at(int64_t event) {
  return with_states(
    [&](rerun_states& states) { return states.message_at(event); });
}

} // namespace caps
