// Runs federated protocols that are written in Python: subclasses of
// `caps_runtime.Protocol` that declare `group = "clients"`. The class's
// handlers run in a Python subprocess. `call.define` offers them an operation,
// such as sampling clients or uploading, which C++ then performs. A passive
// node, here a client or site, only serves the requests of others.

#include "actors/protocols/groups/clients/federated_factory.hpp"
#include "actors/protocols/groups/clients/hierarchy.hpp"
#include "actors/protocols/groups/clients/round_fields.hpp"
#include "actors/protocols/groups/dynamic_groups.hpp"
#include "runtime/bridge/protocols/python_capabilities.hpp"
#include "runtime/bridge/protocols/python_role.hpp"
#include "runtime/bridge/protocols/role_operations.hpp"

#include <utility>

namespace caps {

namespace {

python_role::setup setup_of(tier position, const federated_options& options) {
  python_role::setup result{.compression = &options.compression,
                            .aggregation = &options.aggregation,
                            .is_passive = position != tier::server,
                            .retains_state = position != tier::server};
  if (position != tier::client) {
    result.start = position == tier::site ? "start_site" : "start_server";
    result.state = position == tier::site ? "site_state" : "server_state";
  }
  return result;
}

/// The role of every node of such a protocol. A client has a `client_model` to
/// answer rounds, and the server has a `client_group` to start them. A site
/// stands between the two, and has both.
class python_tier_role final : public python_role {
public:
  python_tier_role(node_context& node, const role_class& code,
                   const federated_options& options)
    : python_role(node, code, setup_of(tier_of(node), options)),
      options_(code.group_options(options)),
      has_active_sites_(options.sites > 0 && code.has_handler("start_site")) {
    if (tier_of(node) != tier::client) {
      clients_.emplace(*this, options_);
      initial_counters_ = node.parameters().counters();
    }
    if (tier_of(node) == tier::server)
      return;
    model_.emplace(*this, options_);
    declared_state().add("python.round_request", round_request_,
                         {.undone_with_round = false});
  }

private:
  /// Loads the model of a request, and averages the model buffers of uploads.
  /// The reserved field "@accepted" marks a request that begins a round, and
  /// "@steps" marks an upload. Returns false if `client_model` will call the
  /// handler itself.
  bool prepare(const std::string& handler, const event& cause) override {
    if (model_ && cause.request && cause.values.contains("@accepted")) {
      round_request_ = cause.request;
      if (clients_) // a site abandons its previous round
        clients_->cancel();
      model_->begin_round(cause, handler);
      return false;
    }
    std::vector<message> uploads;
    for (const auto& reply : cause.received)
      if (reply.values.contains("@steps"))
        uploads.push_back(reply);
    // A function of this node may have updated the statistics of its own layers
    // since the request. An upload must not undo that where the client has left
    // them unchanged.
    if (const auto* sent = cause.kept.find(buffers_field))
      for (auto& upload : uploads) {
        auto returned = upload.values[buffers_field];
        require_like(returned, *sent, "the buffers of an upload");
        upload.values.set(
          {buffers_field, returned.where(returned.ne(*sent), buffers())});
      }
    // A request has no counters, so a client begins with the initial ones.
    for (auto& upload : uploads)
      if (const auto* returned = upload.values.find(counters_field)) {
        require_like(*returned, initial_counters_, "the counters of an upload");
        upload.values.set(
          {counters_field, returned->where(returned->ne(initial_counters_),
                                           node().parameters().counters())});
      }
    if (clients_ && !uploads.empty())
      clients_->average_buffers(uploads);
    return true;
  }

  /// Clients act only when they are called, but a site may act on its own.
  bool can_be_woken() const override {
    return has_active_sites_ && python_role::can_be_woken();
  }

  void offer_group(method_call& call, const event& cause) override {
    if (clients_)
      offer_clients(call);
    // The remaining operations answer the current round, so only the handlers
    // of that round's request get them.
    if (!model_ || !cause.request || cause.request.from != round_request_.from
        || cause.request.number != round_request_.number)
      return;
    call.define<protocol_wire::local_steps>(
      [&](const auto&) { return model_->local_steps(); });
    call.define<protocol_wire::was_accepted>(
      [&](const auto&) { return model_->was_accepted(); });
    call.define<protocol_wire::upload>([&](const auto& request) {
      model_->upload(cause, call.values(request.values));
    });
    call.define<protocol_wire::reply>([&](const auto& request) {
      auto values = call.values(request.values);
      // The answer to any other request does not end the round.
      if (const auto& to = request.to;
          to
          && (to->sender != round_request_.from
              || to->number != round_request_.number))
        reply({to->sender, to->number}, std::move(values), request.kind);
      else
        model_->reply(cause, std::move(values), request.kind);
    });
  }

  void offer_clients(method_call& call) {
    call.define<protocol_wire::get_round_options>([&](const auto&) {
      return protocol_wire::round_options{.per_round = options_.concurrency,
                                          .buffer_size = options_.buffer_size,
                                          .site_rounds = options_.site_rounds};
    });
    call.define<protocol_wire::list_clients>(
      [&](const auto&) { return clients_->members(); });
    call.define<protocol_wire::available_clients>(
      [&](const auto&) { return clients_->available(); });
    call.define<protocol_wire::sample_clients>(
      [&](const auto& request) { return clients_->sample(request.count); });
    call.define<protocol_wire::client_weight>(
      [&](const auto& request) { return clients_->weight(request.client); });
    call.define<protocol_wire::gather_clients>([&](const auto& request) {
      auto then = continuation_of(call, request.then);
      add_buffers(node(), then.kept); // for `prepare`
      clients_->gather(request.clients, request.handler,
                       call.values(request.values), std::move(then),
                       with_limits(request.limits, options_.round_end()),
                       request.send_model);
    });
    call.define<protocol_wire::mean_of_clients>([&](const auto& request) {
      return clients_->mean(request.clients, call.tensors(request.values),
                            request.field);
    });
  }

  federated_options options_;
  bool has_active_sites_;
  std::optional<dynamic_client_group> clients_;
  std::optional<dynamic_client_model> model_;
  at::Tensor initial_counters_;
  /// The request with which the latest round began.
  request_id round_request_;
};

class python_clients_factory final
  : public python_capabilities<federated_factory> {
public:
  explicit python_clients_factory(role_class code)
    : python_capabilities(code.code(), code.code().name()),
      code_(std::move(code)) {}

  void options(option_visitor& visitor) override {
    code_.describe(visitor);
    if (!traits().hierarchical)
      defaults().sites = 0;
    else if (defaults().sites == 0)
      defaults().sites = code_.traits().sites;
  }

  federated_traits traits() const override {
    const auto& declared = code_.traits();
    return {.asynchronous = declared.asynchronous,
            .broadcast_vectors = declared.message_vectors,
            .upload_vectors = declared.message_vectors,
            .compressible = code_.is_compressible(),
            .uses_server_optimizer = false, // the class declares its own
            .personal_models = !declared.reported_weights.empty(),
            .hierarchical = declared.hierarchical};
  }

  bool has_on_demand_clients() const override {
    return !code_.has_handler(python_role::setup{}.start);
  }

  bool runs_functions() const override { return true; }

  void validate(const node_setting& node) const override { code_.check(node); }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<python_tier_role>(node, code_, common_options());
  }

  std::optional<double> outer_optimizer_vectors() const override {
    return code_.outer_vectors();
  }

  round_cost cost(const node_setting& node) const override {
    return code_.cost(node, federated_factory::cost(node));
  }

private:
  double server_vectors() const override {
    return code_.vectors_in("server_state");
  }

  double client_vectors() const override { return code_.vectors_in("state"); }

  role_class code_;
};

} // namespace

std::unique_ptr<protocol_factory> make_python_clients(role_class code) {
  return std::make_unique<python_clients_factory>(std::move(code));
}

} // namespace caps
