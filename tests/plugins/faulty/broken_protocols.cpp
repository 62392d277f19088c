// Protocols that must fail the conformance suite.

#include "actors/protocols/base/peer_protocol.hpp"
#include "models/rules/averaging.hpp"
#include "runtime/scenario/plugin/plugin.hpp"

#include <chrono>
#include <csignal>
#include <stdexcept>

namespace broken {

struct unregistered_message;

} // namespace broken

CAF_BEGIN_TYPE_ID_BLOCK(broken, caf::id_block::caps_messages::end)
  CAF_ADD_TYPE_ID(broken, (broken::unregistered_message))
CAF_END_TYPE_ID_BLOCK(broken)

namespace broken {

using namespace caps;

void local_step(node_context& node) {
  auto& weights = node.parameters().weights();
  auto next = weights.target();
  node.optimizer().step(weights.read(), node.parameters().gradient().read(),
                        next);
  weights.commit(std::move(next));
}

struct again {};

} // namespace broken

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(broken::again)

namespace broken {

/// Waits for as many messages as it has neighbors and ignores their content.
/// Fails if a message is late, dropped or duplicated, or a neighbor is lost.
class naive final : public protocol {
public:
  naive(node_context& node, std::string fault)
    : node_(node), fault_(std::move(fault)) {}

  caf::behavior behavior() override {
    return {
      [this](start_training) { start(); },
      [this](again) { node_.after(std::chrono::milliseconds{1}, again{}); },
      [this](const gradient_ready&) {
        for (auto to : node_.out_neighbors())
          node_.send(to, parameters{{}, node_.weights_payload()});
        computed_ = true;
        proceed();
      },
      [this](const parameters& x) {
        if (x.stamp.step != node_.step())
          throw std::runtime_error("message from the wrong step");
        ++received_count_;
        proceed();
      },
    };
  }

private:
  void start() {
    if (fault_ == "throws")
      throw std::runtime_error("injected failure");
    if (fault_ == "segfault")
      std::raise(SIGSEGV);
    if (fault_ == "endless")
      node_.after(std::chrono::milliseconds{1}, again{});
    else if (fault_ != "silent")
      node_.compute();
  }

  void proceed() {
    if (!computed_ || received_count_ != node_.in_neighbors().size())
      return;
    received_count_ = 0;
    computed_ = false;
    local_step(node_);
    if (node_.finish_step())
      node_.compute();
  }

  node_context& node_;
  std::string fault_;
  size_t received_count_ = 0;
  bool computed_ = false;
};

struct naive_factory final : protocol_factory {
  void describe(option_visitor& visitor) override {
    visitor.choice(
      "fault", fault,
      {"none", "throws", "constructor", "segfault", "endless", "silent"},
      "failure to inject at startup");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (fault == "constructor")
      throw std::runtime_error("injected failure");
    return std::make_unique<naive>(node, fault);
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  std::string fault = "none";
};

/// A message type that is deliberately not registered.
struct unregistered_message {
  message_stamp stamp;
  tensor_payload weights;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, unregistered_message& x) {
  return f(caf::meta::type_name("whisper"), x.stamp, x.weights);
}

/// Synchronizes correctly, but depends on the wall clock and misreports its
/// cost.
class careless final : public peer_protocol {
public:
  explicit careless(node_context& node)
    : peer_protocol(node, exchange_order::exchange_within_update) {}

  caf::behavior behavior() override {
    return handlers_for<unregistered_message>(
      [](const unregistered_message&) {});
  }

private:
  void send_to(size_t index) override {
    context().send(context().out_neighbors()[index],
                   unregistered_message{{}, context().weights_payload()});
  }

  void update() override {
    auto noise = std::chrono::steady_clock::now().time_since_epoch().count();
    context().parameters().weights().writable().add_(
      1e-9 * static_cast<double>(noise % 1000));
  }
};

struct careless_factory final : protocol_factory {
  void describe(option_visitor& visitor) override {
    visitor.real("strength", strength, {}, "");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<careless>(node);
  }

  round_cost cost(const node_setting& node) const override {
    return {.steps = 1,
            .messages = static_cast<double>(node.out_neighbors.size()),
            .vectors = 0};
  }

  double strength = 1;
};

/// Correct, except that `visit_state` omits part of the state.
class forgetful final : public peer_protocol {
public:
  forgetful(node_context& node, bool admits)
    : peer_protocol(node, exchange_order::exchange_within_update),
      admits_(admits) {}

  bool visit_state(state_visitor& visitor) override {
    return peer_protocol::visit_state(visitor) && !admits_;
  }

  caf::behavior behavior() override {
    return handlers_for<parameters>([this](const parameters& x) {
      received_.at(index_of(x.stamp.source))
        = context().accept(x.stamp, x.weights);
    });
  }

private:
  void begin() override {
    received_.assign(mixing().size(), context().parameters().weights().read());
  }

  void prepare() override { local_step(context()); }

  void send_to(size_t index) override {
    context().send(context().out_neighbors()[index],
                   parameters{{}, context().weights_payload()});
  }

  void update() override {
    auto& weights = context().parameters().weights();
    auto next = weights.target();
    average(weights.read(), context().self_weight(), received_, mixing(), next);
    weights.commit(std::move(next));
  }

  bool admits_;
  // Omitted from `visit_state`.
  std::vector<at::Tensor> received_;
};

struct forgetful_factory final : protocol_factory {
  void describe(option_visitor& visitor) override {
    visitor.boolean("admits", admits, "declare that snapshots are unsupported");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<forgetful>(node, admits);
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  bool admits = false;
};

void add_components(plugin_registrar& to) {
  to.protocols.add({"forgetful", "omits state from snapshots",
                    [] { return std::make_unique<forgetful_factory>(); }});
  to.protocols.add({"naive", "tolerates no faults",
                    [] { return std::make_unique<naive_factory>(); }});
  to.protocols.add({"careless", "silently violates the protocol contract",
                    [] { return std::make_unique<careless_factory>(); }});
}

} // namespace broken

CAPS_PLUGIN(broken::add_components)
