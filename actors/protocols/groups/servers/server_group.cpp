// Lets a worker pull parameters from the parameter servers and push updates to
// them. Each server holds one slice of the parameters, whose version is that
// server's step; `final_version` means that it has finished. A round is one
// pull or push to all servers, whereas `push_to` addresses one. The replies of
// a round replace the worker's parameters, unless the protocol names a handler
// `merge` that combines the two.

#include "actors/protocols/groups/servers/server_group.hpp"

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "models/io/state_archive.hpp"
#include "models/kernels/linear_sum.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace caps {

namespace {

at::Tensor slice_of(const at::Tensor& vector, const element_range& part) {
  if (part.numel == vector.numel()) // one server: save the cost of a view
    return vector;
  return vector.narrow(0, part.offset, part.numel);
}

} // namespace

server_group::server_group(role_base& owner,
                           const parameter_server_options& options,
                           update_kind pushes, push_content content)
  : owner_(owner), options_(options), codecs_(owner.node(), options_, content),
    links_(owner.node().servers().size()) {
  if (owner.node().role() != node_role::worker)
    throw error("only a worker can have a group of servers");
  for (const auto& [server, part] : owner.node().servers())
    slices_.push_back({server, part});
  if (codecs_.pushed_updates && options_.aggregation.is_mean())
    codecs_.pushed_updates->declare("gradient", pushes);
  owner.declare_message("gradient", {.codec = codecs_.pushes()});
  owner.declare_message("parameters", {.codec = codecs_.pulls.get()});
  owner.on("servers.reply", [this](const event& e) { take_reply(e); });
  owner.on("servers.told", [this] {
    end_notice_ = end_notice::given;
    owner_.finish_step();
  });
  owner.on_message("recover", [this](const event& e) { send_slice(e); });
  owner.on_message("finished", [this](const event& e) { take_end(e.from); });
  owner.declared_state().add_visited(
    "servers", [this](state_visitor& visitor) { visit_state(visitor); });
  owner.attach(*this);
}

size_t server_group::index_of(node_id server) const {
  auto i = std::ranges::find(slices_, server, &slice::server);
  if (i == slices_.end())
    throw error(fmt::format("node {} is not a server", server));
  return static_cast<size_t>(i - slices_.begin());
}

std::vector<node_id> server_group::unfinished_servers() const {
  std::vector<node_id> result;
  for (const auto& each : slices_)
    if (!each.is_final())
      result.push_back(each.server);
  return result;
}

// -- requests -----------------------------------------------------------------

void server_group::pull(continuation then) {
  begin_round(round::type::pull, std::move(then), {});
  for (size_t i = 0; i < slices_.size(); ++i)
    if (!slices_[i].is_final())
      request(i, "pull", {});
}

void server_group::push(const at::Tensor& vector, const batch_totals& batches,
                        continuation then, std::string merge) {
  require_like(vector, owner_.weights(), "the vector to push");
  begin_round(round::type::push, std::move(then), std::move(merge));
  auto oldest = std::ranges::min_element(slices_, {}, &slice::version)->version;
  for (size_t i = 0; i < slices_.size(); ++i)
    if (!slices_[i].is_final()
        && (!keeps_servers_in_step_ || slices_[i].version == oldest))
      push_to(i, slice_of(vector, slices_[i].part), batches, continuation{});
}

void server_group::begin_round(round::type kind, continuation then,
                               std::string merge) {
  round_ = {kind, owner_.bind(std::move(then)),
            owner_.bind(std::move(merge)).handler};
  begin_waiting();
}

void server_group::push_to(size_t index, const at::Tensor& values,
                           const batch_totals& batches, continuation then) {
  if (index >= slices_.size() || !slices_[index].parameters.defined()
      || slices_[index].is_final())
    throw error(fmt::format("cannot push to slice {}: it does not exist, was "
                            "not pulled, or its server has finished",
                            index));
  require_like(values, slices_[index].parameters, "the values to push");
  named_values fields{{"gradient", values},
                      {"steps", static_cast<double>(batches.steps)}};
  batches.add_to(fields);
  if (options_.weights_by_count())
    fields.set({count_field, count_});
  if (has_any(missing_)) {
    const auto& whole = owner_.node().parameters().layout();
    auto [offset, numel] = slices_[index].part;
    auto missing = mask_of_part(missing_, whole, offset, numel);
    // Codecs and clipping zero the tensors that are marked as missing (without
    // a gradient). So mark only those to which the protocol has added nothing.
    if (codecs_.pushed_updates || options_.aggregation.needs_center())
      missing = zeros_among(missing, part_of(whole, offset, numel), values);
    set_missing(fields, missing);
  }
  // Buffers and counters are not split, and go to the first server.
  if (index == 0)
    add_buffers(fields);
  if (owner_.node().is_last_step())
    end_notice_ = end_notice::given;
  links_[index].then = owner_.bind(std::move(then));
  send_push(index, std::move(fields));
}

void server_group::add_buffers(named_values& fields) const {
  const auto& own = owner_.node().parameters();
  if (const auto& buffers = own.buffers().read(); buffers.numel() > 0)
    fields.set({buffers_field, buffers});
  if (own.layout().counter_numel() > 0)
    fields.set({counters_field, own.counters()});
}

void server_group::add_progress(named_values& reply) {
  add_buffers(reply);
  auto batches = std::exchange(unreported_, {});
  reply.set({"@loss", batches.reported_loss()});
  reply.set({"@correct", static_cast<double>(batches.correct)});
  reply.set({"@samples", static_cast<double>(batches.samples)});
}

void server_group::send_push(size_t index, named_values values) {
  // A delta builds on all earlier pushes (the stream). Keep this push in case
  // the server has lost those, and mark the push that starts a stream.
  if (auto& to = links_[index]; codecs_.pushes_are_deltas) {
    to.pushed = values;
    if (!std::exchange(to.has_stream, true))
      values.set({"first", 1.0});
  }
  request(index, "gradient", std::move(values));
}

void server_group::request(size_t index, std::string kind,
                           named_values values) {
  auto& to = slices_[index];
  if (to.pending != 0)
    throw error(
      fmt::format("server {} has not answered the last request", to.server));
  // A pull refers to no version, so recordings give it no staleness.
  send_options sending;
  if (kind != "pull")
    sending.version = to.version;
  to.pending = owner_.request(to.server, std::move(kind), std::move(values),
                              "servers.reply", {.persistent = true}, sending);
}

// -- replies ------------------------------------------------------------------

void server_group::take_reply(const event& reply) {
  if (!reply.missing.empty()) {
    take_end(reply.missing.front()); // otherwise `lose` has failed the run
    return;
  }
  auto index = index_of(reply.from);
  auto& from = slices_[index];
  from.pending = 0;
  auto pushed = std::exchange(links_[index].pushed, {});
  // The server has lost the pushes on which this delta builds. Start the
  // compressed stream over, and send the same push again.
  if (reply.values.empty() && !pushed.empty()) { // "resend"
    codecs_.restart_pushes(from.server);
    links_[index].has_stream = false;
    send_push(index, std::move(pushed));
    return;
  }
  require_like(reply["parameters"], slice_of(owner_.weights(), from.part),
               "the slice that a server has sent");
  from.parameters = reply["parameters"];
  from.version = reply.version;
  auto fields = reply.values;
  // The server tells a worker that was away to skip to the others' step.
  if (fields.contains("skip_to"))
    skip_to_ = std::max(skip_to_, std::min(fields.count("skip_to"),
                                           owner_.node().steps_total() - 1));
  if (codecs_.pushed_updates)
    codecs_.pushed_updates->read_rate(from.server, fields);
  fields.erase(rate_field);
  fields.erase("skip_to");
  fields.erase("parameters");
  continue_after(index, std::move(fields));
}

/// Records that a server has finished. A pending request to it completes with
/// the last known parameters.
void server_group::take_end(node_id server) {
  auto index = index_of(server);
  auto& from = slices_[index];
  from.version = final_version;
  if (!from.parameters.defined())
    from.parameters = slice_of(owner_.weights(), from.part);
  if (from.pending != 0) {
    owner_.cancel(std::exchange(from.pending, 0));
    continue_after(index, {});
  } else if (std::ranges::all_of(slices_, &slice::is_final)) {
    owner_.finish();
  }
}

void server_group::continue_after(size_t index, named_values fields) {
  if (round_.kind != round::type::none) {
    for (const auto& field : fields.fields())
      round_.fields.set(field);
    if (std::ranges::none_of(slices_, &slice::pending))
      end_round();
    return;
  }
  const auto& from = slices_[index];
  fields.set({"slice", static_cast<double>(index)});
  fields.set({"parameters", from.parameters});
  owner_.resume(std::exchange(links_[index].then, {}),
                {{.from = from.server,
                  .version = from.version,
                  .values = std::move(fields)}});
}

void server_group::end_round() {
  auto& node = owner_.node();
  auto done = std::exchange(round_, {});
  waited_ += node.now() - waiting_since_.value_or(node.now());
  waiting_since_.reset();
  // With a shared budget, this worker's own steps do not measure the run's
  // progress. The server's version per worker does.
  if (options_.shared_steps && !slices_.front().is_final())
    node.set_global_step(static_cast<int64_t>(slices_.front().version)
                         / (node.nodes() - std::ssize(slices_)));
  // All servers have replied: join their slices into the next parameters.
  auto assemble = [this](flat_buffer& whole) {
    if (slices_.size() == 1) // save the copy
      return whole.adopt(slices_.front().parameters);
    whole.renew([this](const at::Tensor& next) {
      for (const auto& pulled : slices_)
        next.narrow(0, pulled.part.offset, pulled.part.numel)
          .copy_(pulled.parameters);
    });
  };
  if (done.merge.empty()) {
    assemble(node.parameters().weights());
  } else {
    flat_buffer whole{owner_.weights()};
    assemble(whole);
    owner_.resume({done.merge, done.then.kept},
                  {{.values = {{"parameters", whole.read()}}}});
  }
  if (done.kind == round::type::push && !owner_.finish_step())
    return;
  // Training cannot continue once any server has finished. Tell the others, so
  // that they do not wait for this worker.
  if (auto ended = std::ranges::count_if(slices_, &slice::is_final)) {
    if (ended < std::ssize(slices_))
      owner_.announce_end();
    owner_.finish();
  }
  if (resume_training())
    owner_.resume(std::move(done.then), {{.values = std::move(done.fields)}});
}

// -- steps --------------------------------------------------------------------

void server_group::observe(const gradient_ready& batch) {
  missing_ = owner_.node().optimizer_settings().missing_gradients();
  count_ = batch.count;
  if (options_.only_gathers)
    unreported_.add(batch);
}

/// On lossy links, only a request is sure to tell the servers of the end. The
/// worker can repeat it only until it has counted its last step.
bool server_group::delays_last_step() {
  if (end_notice_ == end_notice::none
      && owner_.node().communication().loses_messages)
    if (auto servers = unfinished_servers(); !servers.empty()) {
      end_notice_ = end_notice::pending;
      owner_.hold_computation(true);
      owner_.gather(servers, "finished", {}, "servers.told");
    }
  return end_notice_ == end_notice::pending;
}

void server_group::end_event() {
  if (owner_.is_finished() && end_notice_ != end_notice::given
      && !unfinished_servers().empty())
    owner_.announce_end();
}

at::Tensor server_group::unsent_parameters() const {
  auto result = owner_.weights().new_zeros(owner_.weights().sizes());
  for (size_t i = 0; i < slices_.size(); ++i)
    if (const auto& to = slices_[i];
        codecs_.pushed_parameters && links_[i].has_stream && !to.is_final())
      difference(slice_of(owner_.weights(), to.part),
                 codecs_.pushed_parameters->replica_at(to.server),
                 slice_of(result, to.part));
  return result;
}

const at::Tensor& server_group::pseudo_gradient() {
  auto& result = owner_.node().parameters().gradient();
  result.renew([this](const at::Tensor& next) {
    for (const auto& pulled : slices_) {
      if (!pulled.parameters.defined())
        throw error("there is no pseudo-gradient before the first pull");
      difference(pulled.parameters, slice_of(owner_.weights(), pulled.part),
                 slice_of(next, pulled.part));
    }
  });
  return result.read();
}

int64_t server_group::round_length(int64_t steps) const {
  const auto& node = owner_.node();
  steps = std::min(steps, node.steps_total() - node.step());
  if (!options_.shared_steps)
    return steps;
  auto left
    = node.steps_total() - static_cast<int64_t>(slices_.front().version);
  auto share = left / (node.nodes() - std::ssize(slices_));
  return std::min(steps, std::max<int64_t>(1, share));
}

void server_group::begin_waiting() {
  waiting_since_ = waiting_since_.value_or(owner_.node().now());
}

bool server_group::finish_step() {
  if (auto since = std::exchange(waiting_since_, std::nullopt))
    waited_ += owner_.node().now() - *since;
  return owner_.finish_step() && resume_training();
}

bool server_group::resume_training() {
  if (std::ranges::all_of(slices_, &slice::is_final))
    owner_.finish();
  if (!owner_.is_finished() && skip_to_ > owner_.step())
    owner_.node().skip_to(skip_to_);
  return !owner_.is_finished();
}

// -- failures -----------------------------------------------------------------

/// Answers a server that has restarted without its state.
void server_group::send_slice(const event& request) {
  const auto& known = slices_[index_of(request.from)];
  named_values fields;
  auto version = known.version;
  if (!known.parameters.defined() && owner_.is_late_joiner()
      && owner_.step() > 0) {
    fields.set({"lost", 1.0}); // it has trained, but was restarted since
  } else if (options_.only_gathers && !known.is_final()) {
    // The last pull may be from the start, so the worker's own model is nearer.
    fields.set({"parameters", slice_of(owner_.weights(), known.part)});
    version = static_cast<uint64_t>(owner_.step());
  } else if (known.parameters.defined()) {
    fields.set({"parameters", known.parameters});
  }
  owner_.reply(request.request, std::move(fields), "recovered",
               {.version = version});
}

bool server_group::lose(node_id peer, const std::string& reason,
                        error_code code) {
  auto& node = owner_.node();
  if (!std::ranges::contains(slices_, peer, &slice::server))
    return false;
  // If only the final reply is missing, the server has probably finished.
  if (node.is_last_step() && round_.kind != round::type::pull)
    node.degrade(
      fmt::format("worker {} gives up server {}: no reply to its last update",
                  node.id(), peer),
      peer);
  else
    owner_.fail(
      code,
      fmt::format("worker {} timed out after {:.3f} s waiting for parameters "
                  "from server {}: {}",
                  node.id(),
                  to_seconds(node.now() - waiting_since_.value_or(node.now())),
                  peer, reason));
  return true;
}

void server_group::neighbor_finished(node_id peer) {
  if (std::ranges::contains(slices_, peer, &slice::server))
    take_end(peer);
}

// -- metrics and state --------------------------------------------------------

void server_group::add_metrics(std::vector<metric_value>& metrics) {
  metrics.push_back({"waiting_seconds", "", 0, to_seconds(waited_)});
}

void server_group::visit_state(state_visitor& visitor) {
  for (size_t i = 0; i < slices_.size(); ++i) {
    visitor.enter(std::to_string(slices_[i].server));
    visit_value(visitor, "parameters", slices_[i].parameters);
    visit_value(visitor, "version", slices_[i].version);
    visit_value(visitor, "pending", slices_[i].pending);
    visit_nested(visitor, "then", links_[i].then);
    visit_nested(visitor, "pushed", links_[i].pushed);
    visit_value(visitor, "has_stream", links_[i].has_stream);
    visitor.leave();
  }
  visit_value(visitor, "round", round_.kind);
  visit_nested(visitor, "then", round_.then);
  visitor.bytes("merge", round_.merge);
  visit_nested(visitor, "fields", round_.fields);
  visit_value(visitor, "missing", missing_);
  if (options_.weights_by_count())
    visit_value(visitor, "count", count_);
  visit_value(visitor, "skip_to", skip_to_);
  int64_t notice = std::to_underlying(end_notice_);
  visit_unless_zero(visitor, "end_notice", notice);
  end_notice_ = static_cast<end_notice>(notice);
  if (options_.only_gathers)
    visit_nested(visitor, "unreported", unreported_);
  visit_value(visitor, "waiting_since", waiting_since_);
  visit_value(visitor, "waited", waited_);
  codecs_.visit_state(visitor);
}

} // namespace caps
