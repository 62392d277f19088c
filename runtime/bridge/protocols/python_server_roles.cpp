// Runs the subclasses of `caps_runtime.Protocol` whose `group` is "servers":
// workers with parameter servers, each of which holds one slice of the
// parameters. `offer_group` defines the operations, such as pull and push, that
// the Python handlers can ask C++ to perform.

#include "actors/protocols/groups/dynamic_groups.hpp"
#include "runtime/bridge/protocols/python_capabilities.hpp"
#include "runtime/bridge/protocols/python_role.hpp"
#include "runtime/bridge/protocols/role_operations.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

/// A worker, which pulls parameters from the servers and pushes updates.
class python_worker_role final : public python_role {
public:
  python_worker_role(node_context& node, const role_class& code,
                     const parameter_server_options& options)
    : python_role(node, code,
                  {.compression = &options.compression,
                   .aggregation = &options.aggregation}),
      servers_(*this, code.group_options(options)),
      is_only_gathered_(options.only_gathers) {}

private:
  bool prepare(const std::string&, const event& cause) override {
    is_merging_ = cause.from == no_node && cause.values.contains("parameters");
    return true;
  }

  /// Keeps the worker from counting as idle between the merge and the
  /// continuation.
  bool awaits_group() const override { return is_merging_; }

  void offer_group(method_call& call, const event& cause) override {
    call.define<protocol_wire::pull>([&](const auto& request) {
      servers_.pull(continuation_of(call, request.then));
    });
    call.define<protocol_wire::push>([&](const auto& request) {
      require_push_handler();
      auto vector = call.tensor(request.vector);
      require_like(vector, weights(), "the argument 'vector'");
      servers_.push(vector, cause.batches, continuation_of(call, request.then),
                    request.merge);
    });
    call.define<protocol_wire::pseudo_gradient>(
      [&](const auto&) { return servers_.pseudo_gradient(); });
    call.define<protocol_wire::round_length>([&](const auto& request) {
      return servers_.round_length(request.steps);
    });
    offer_slices(call, cause);
  }

  /// Without pushes, the replies carry the buffers and the training metrics.
  void complete_reply(node_id to, named_values& values) override {
    if (is_only_gathered_ && to == node().servers().front().server
        && !values.empty())
      servers_.add_progress(values);
  }

  void require_push_handler() const {
    if (is_only_gathered_)
      throw error("the servers cannot receive a push; define the method "
                  "'receive_push'");
  }

  void offer_slices(method_call& call, const event& cause) {
    call.define<protocol_wire::list_slices>([&](const auto&) {
      auto last_version = static_cast<uint64_t>(node().steps_total());
      std::vector<protocol_wire::slice_status> result;
      for (const auto& slice : servers_.slices())
        result.push_back(
          {.offset = slice.part.offset,
           .numel = slice.part.numel,
           .version = slice.is_final() ? last_version : slice.version,
           .is_pending = slice.pending != 0,
           .is_finished = slice.is_final()});
      return result;
    });
    call.define<protocol_wire::slice_parameters>([&](const auto& request) {
      auto result = servers_.slices().at(request.slice_index).parameters;
      if (!result.defined())
        throw error("a slice has no parameters before the first pull");
      return result;
    });
    call.define<protocol_wire::push_to>([&](const auto& request) {
      require_push_handler();
      servers_.push_to(request.slice_index, call.tensor(request.values),
                       cause.batches, continuation_of(call, request.then));
    });
    call.define<protocol_wire::finish_step>(
      [&](const auto&) { return servers_.finish_step(); });
  }

  dynamic_server_group servers_;
  bool is_only_gathered_;
  /// Whether the handler is the `merge` of a push, whose continuation follows.
  bool is_merging_ = false;
};

/// A parameter server, which handles the workers' pushes to its slice.
class python_parameter_server_role final : public python_role {
public:
  python_parameter_server_role(node_context& node, const role_class& code,
                               const parameter_server_options& options)
    : python_role(node, code,
                  {.start = "start_server",
                   .state = "server_state",
                   .compression = &options.compression,
                   .aggregation = &options.aggregation,
                   .is_passive = true}),
      workers_(*this, code.group_options(options),
               options.only_gathers ? "" : "receive_push",
               code.has_handler("workers_changed") ? "workers_changed" : "") {
    workers_.keep_own_buffers();
  }

private:
  bool prepare(const std::string&, const event& cause) override {
    workers_.take_progress(cause);
    for (const auto& reply : cause.received)
      workers_.take_progress(reply);
    if (cause.received.empty() && cause.missing.empty())
      return true;
    // A loop of gathers needs no exit condition.
    if (cause.received.empty())
      workers_.finish_if_done();
    return cause.request || !workers_.has_ended();
  }

  void offer_group(method_call& call, const event&) override {
    call.define<protocol_wire::list_workers>([&](const auto&) {
      std::vector<protocol_wire::worker> result;
      for (const auto& worker : workers_.members())
        result.push_back({.id = worker.id,
                          .steps = worker.steps,
                          .is_active = worker.is_active(),
                          .is_waiting = static_cast<bool>(worker.request)});
      return result;
    });
    call.define<protocol_wire::reply_to_worker>([&](const auto& request) {
      workers_.reply(request.worker, call.values(request.values));
    });
    call.define<protocol_wire::weigh_gradient>([&](const auto& request) {
      return workers_.weighted(workers_[request.worker].id,
                               call.tensor(request.gradient));
    });
    call.define<protocol_wire::aggregate_workers>([&](const auto& request) {
      std::vector<at::Tensor> vectors(workers_.members().size());
      for (const auto& [id, source] : request.vectors) {
        auto value = call.tensor(source);
        require_like(value, weights(),
                     "the vector of worker " + std::to_string(id));
        vectors[static_cast<size_t>(workers_[id].id)] = value;
      }
      return workers_.aggregate(vectors);
    });
    call.define<protocol_wire::finish_update>([&](const auto& request) {
      return workers_.finish_update(request.steps);
    });
    call.define<protocol_wire::finish_step>(
      [&](const auto&) { return workers_.finish_update(); });
  }

  dynamic_worker_group workers_;
};

class python_servers_factory final
  : public python_capabilities<protocol_factory> {
public:
  explicit python_servers_factory(role_class code)
    : python_capabilities(code.code()), code_(std::move(code)) {}

  void describe(option_visitor& visitor) override {
    code_.describe(visitor);
    options_.supports_compression = code_.is_compressible();
    options_.asynchronous = code_.traits().asynchronous;
    options_.workers_update = code_.traits().workers_update;
    options_.only_gathers = !code_.has_handler("receive_push");
    options_.describe(visitor);
    if (options_.supports_compression && !code_.traits().compressible)
      visitor.mark_conflicting("compress_pulls",
                               "the protocol does not declare 'compressible'");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return std::make_unique<python_parameter_server_role>(node, code_,
                                                            options_);
    return std::make_unique<python_worker_role>(node, code_, options_);
  }

  bool runs_functions() const override { return true; }

  server_requirements servers() const override { return options_.demand(); }

  int64_t local_steps() const override {
    return code_.traits().steps_per_round;
  }

  used_settings uses(const exchange_plan&) const override {
    return used_with_servers();
  }

  round_cost cost(const node_setting& node) const override {
    auto usual = parameter_server_cost(options_, node);
    usual.steps = local_steps();
    return code_.cost(node, usual);
  }

  std::optional<double> outer_optimizer_vectors() const override {
    return code_.outer_vectors();
  }

  memory_cost memory(const node_setting& node) const override {
    auto neighbors = node.in_neighbors.size();
    auto result = parameter_server_memory(
      options_, node, code_.vectors_in("server_state", neighbors));
    if (node.role == node_role::worker) {
      result.resident += code_.vectors_in("state", neighbors);
      result.stored += code_.vectors_in("state", neighbors);
    }
    return result;
  }

  void check(const node_setting& node) const override {
    caps::check(options_, node, code_.code().name());
    if (code_.traits().fragment_count > 1 && options_.servers > 1)
      throw input_error(
        fmt::format("{}: fragments need a single server; set servers = 1",
                    code_.code().name()));
    code_.check(node);
  }

  bool needs_whole_tensors() const override {
    return code_.needs_whole_tensors() || options_.needs_whole_tensors();
  }

private:
  role_class code_;
  parameter_server_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> make_python_servers(role_class code) {
  return std::make_unique<python_servers_factory>(std::move(code));
}

} // namespace caps
