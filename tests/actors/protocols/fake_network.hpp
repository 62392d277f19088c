#pragma once

#include "actors/protocols/core/role.hpp"
#include "messages/actors.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/sgd.hpp"
#include "models/optim/update.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/ones.h>
#include <ATen/ops/zeros.h>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

// Runs roles on a complete graph or a star, without actors, data or models.

namespace caps::test {

class fake_network;

/// A node with two parameters whose gradient is always 1.
class fake_node final : public node_context {
public:
  fake_node(fake_network& network, node_id id, node_id nodes)
    : network_(network), id_(id), nodes_(nodes),
      parameters_(zero_parameters(2)) {
    for (node_id other = 0; other < nodes; ++other)
      if (other != id) {
        in.push_back({other, 1.0 / nodes});
        out.push_back(other);
      }
  }

  node_id id() const noexcept override { return id_; }

  node_id nodes() const noexcept override { return nodes_; }

  node_role role() const noexcept override {
    if (slices.empty())
      return node_role::peer;
    return id_ < slices.front().server ? node_role::worker
                                       : node_role::parameter_server;
  }

  const std::vector<server_slice>& servers() const noexcept override {
    return slices;
  }

  std::vector<int64_t> shard_weights() const override { return samples; }

  const std::vector<neighbor>& in_neighbors() const noexcept override {
    return in;
  }

  const std::vector<node_id>& out_neighbors() const noexcept override {
    return out;
  }

  double self_weight() const noexcept override {
    return is_cut_off ? 0 : 1.0 / nodes_;
  }

  std::optional<int64_t> view() const noexcept override { return view_number; }

  const exchange_plan& communication() const noexcept override;

  bool shared_init() const noexcept override { return has_shared_init; }

  bool averages_buffers() const noexcept override { return false; }

  parameter_vector& parameters() noexcept override { return parameters_; }
  void optimizer_step(at::Tensor direction) override {
    update(optimizer(), parameters_.weights(),
           direction.defined() ? direction : parameters_.gradient().read());
  }

  caps::optimizer& optimizer() noexcept override { return optimizer_; }

  random_stream& stream() noexcept override { return stream_; }

  uint64_t shared_seed(std::string_view) const override { return 1; }

  int64_t step() const noexcept override { return step_; }

  int64_t steps_total() const noexcept override { return steps; }

  bool is_last_step() const noexcept override { return step_ + 1 == steps; }

  void set_global_step(int64_t) override {}

  void skip_to(int64_t later) override { step_ = later; }

  void repeat_from(int64_t earlier) override { step_ = earlier; }

  void recover(int64_t, const at::Tensor&) override {}

  int64_t round() const noexcept override {
    return role() == node_role::parameter_server ? step_ : round_;
  }

  bool has_data() const noexcept override { return true; }
  int64_t steps_per_pass() const override { return 1; }

  void begin_round(int64_t begun) override { round_ = begun; }

  void end_round() override {}

  void compute(model_work) override;

  bool finish_step() override {
    is_running = ++step_ < steps;
    return is_running;
  }

  void finish() override { is_running = false; }

  void count_gradient(double, int64_t, int64_t) override {}

  const compute_model& speed() const override {
    throw error("runs no program");
  }

  void compute(program_work) override { throw error("runs no program"); }

  void count_metrics(const std::map<std::string, double>&) override {}

  void send(node_id to, protocol_message content) override;

  void set_timer(duration delay) override;

  caf::actor_system& system() noexcept override;

  duration now() const override;

  void count_missed(node_id) override { ++missed; }

  void note(const std::string& text) override { log += text + '\n'; }

  void warn(const std::string& text) override { note(text); }

  void degrade(const std::string& text, node_id) override { note(text); }

  void fail(error_code, const std::string& text) override {
    failure = text;
    is_running = false;
  }

  void resize_parameters(int64_t numel) {
    parameters_ = zero_parameters(numel);
  }

  std::vector<server_slice> slices;
  /// The training samples of each worker or peer.
  std::vector<int64_t> samples;
  std::vector<neighbor> in;
  std::vector<node_id> out;
  std::optional<int64_t> view_number;
  bool is_cut_off = false;
  bool has_shared_init = true;
  int64_t steps = 1000;
  duration gradient_time = std::chrono::milliseconds{10};
  /// A node that has finished, failed or crashed handles no events.
  bool is_running = true;
  int64_t missed = 0;
  std::string log;
  std::string failure;
  node_context& context = *this;
  std::unique_ptr<caps::role_base> behavior;

private:
  static parameter_vector zero_parameters(int64_t numel) {
    return {bias_layout(numel), at::zeros({numel}, at::kDouble),
            at::zeros({numel}, at::kDouble), at::zeros({0}, at::kDouble)};
  }

  static std::shared_ptr<const parameter_layout> bias_layout(int64_t numel) {
    auto layout = std::make_shared<parameter_layout>();
    layout->add("bias", {numel}, parameter_role::bias);
    return layout;
  }

  fake_network& network_;
  node_id id_;
  node_id nodes_;
  parameter_vector parameters_;
  sgd optimizer_{sgd_options{.learning_rate = 1}};
  random_stream stream_{1};
  int64_t step_ = 0;
  int64_t round_ = 0;
  uint64_t sequence_ = 0;
};

/// Delivers the events of its nodes in the order of a virtual clock.
class fake_network {
public:
  using duration = node_context::duration;
  using role_maker = std::function<std::unique_ptr<role_base>(fake_node&)>;

  fake_network(node_id count, role_maker make)
    : system_(registered(config_)), make_(std::move(make)) {
    for (node_id id = 0; id < count; ++id)
      nodes_.push_back(std::make_unique<fake_node>(*this, id, count));
  }

  fake_node& operator[](node_id id) {
    return *nodes_.at(static_cast<size_t>(id));
  }

  /// Makes a star. The first nodes become workers with the given numbers of
  /// samples, and the remaining one or two become servers with equal slices.
  void connect_to_servers(const std::vector<int64_t>& samples) {
    auto workers = static_cast<node_id>(samples.size());
    auto numel = 2 / (std::ssize(nodes_) - workers);
    for (auto& node : nodes_) {
      auto is_server = node->id() >= workers;
      auto is_alike = [&](node_id id) { return (id >= workers) == is_server; };
      std::erase_if(node->out, is_alike);
      std::erase_if(node->in, [&](neighbor from) { return is_alike(from.id); });
      for (auto id = workers; id < node->nodes(); ++id)
        node->slices.push_back({id, {(id - workers) * numel, numel}});
      node->samples = samples;
      if (is_server)
        node->resize_parameters(numel);
    }
  }

  /// Starts the nodes and handles events until none is left.
  void run() {
    for (auto& node : nodes_) {
      node->behavior = make_(*node);
      deliver(node->id(), {}, [](role_base& self) { self.process_start({}); });
    }
    while (!events_.empty()) {
      auto event = events_.extract(events_.begin());
      now = event.key();
      event.mapped()();
    }
  }

  void at(duration time, std::function<void()> action) {
    events_.emplace(time, std::move(action));
  }

  void deliver(node_id to, duration delay,
               std::function<void(role_base&)> event) {
    at(now + delay, [this, to, event] {
      auto& node = (*this)[to];
      if (!node.is_running)
        return;
      event(*node.behavior);
      if (restores_after_each_event)
        restore(node);
    });
  }

  caf::actor_system& system() noexcept { return system_; }

  exchange_plan plan{.schedule = nullptr, .timeout = std::chrono::seconds{1}};
  duration now{0};
  duration latency = std::chrono::milliseconds{1};
  /// Added to the latency of all but control messages.
  duration data_delay{0};
  /// How early the timers fire that are set at the start.
  duration first_timers_advance{0};
  /// Returns how many copies of a message arrive.
  std::function<int(const protocol_message&, node_id to)> copies
    = [](const protocol_message&, node_id) { return 1; };
  /// Replaces each role by a new one that has only its saved state.
  bool restores_after_each_event = false;
  /// Drops the messages that were sent in an earlier view.
  bool resets_edges = false;
  /// Messages sent, by label.
  std::map<std::string, int> sent;

private:
  static caf::actor_system_config&
  registered(caf::actor_system_config& config) {
    add_messages(config);
    config.set("scheduler.max-threads", 1);
    return config;
  }

  void restore(fake_node& node) {
    state_writer writer;
    node.behavior->visit_state(writer);
    node.behavior = make_(node);
    state_reader reader{writer.contents(), "the role"};
    node.behavior->visit_state(reader);
    reader.finish();
  }

  caf::actor_system_config config_;
  caf::actor_system system_;
  role_maker make_;
  std::vector<std::unique_ptr<fake_node>> nodes_;
  std::multimap<duration, std::function<void()>> events_;
};

inline const exchange_plan& fake_node::communication() const noexcept {
  return network_.plan;
}

inline node_context::duration fake_node::now() const {
  return network_.now;
}

inline void fake_node::compute(model_work) {
  network_.deliver(id_, gradient_time, [this](caps::role_base& self) {
    parameters_.gradient().adopt(at::ones({2}, at::kDouble));
    self.process_gradient({.loss = 2, .samples = 4});
  });
}

inline void fake_node::send(node_id to, protocol_message content) {
  content.stamp = {id_, step_, ++sequence_, static_cast<uint64_t>(step_)};
  ++network_.sent[std::string{content.label()}];
  auto delay = content.is_control() ? duration{0} : network_.data_delay;
  for (auto left = network_.copies(content, to); left > 0; --left)
    network_.deliver(
      to, network_.latency + delay,
      [this, content, sent_in = view_number](caps::role_base& self) {
        if (!network_.resets_edges || self.node().view() == sent_in)
          self.process_message(content);
      });
}

inline void fake_node::set_timer(duration delay) {
  if (now() == duration::zero())
    delay -= network_.first_timers_advance;
  network_.deliver(id_, delay,
                   [](caps::role_base& self) { self.process_timer(); });
}

inline caf::actor_system& fake_node::system() noexcept {
  return network_.system();
}

/// Drops a third of all messages and duplicates a sixth.
inline void make_unreliable(fake_network& network, uint64_t seed) {
  network.plan.loses_messages = true;
  network.copies
    = [stream = random_stream{seed}](const protocol_message&, node_id) mutable {
        return std::array{0, 0, 1, 1, 1, 2}[stream.below(6)];
      };
}

inline double first_weight(fake_node& node) {
  return node.parameters().weights().read()[0].item<double>();
}

} // namespace caps::test
