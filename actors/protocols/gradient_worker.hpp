#pragma once

#include "actors/protocols/deadline.hpp"
#include "actors/protocols/patience.hpp"
#include "actors/protocols/serving_options.hpp"
#include "messages/compressed.hpp"

#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace caps {

/// What was pushed to one server while the worker goes on.
struct pushed_ahead {
  gradient_ready told;
  at::Tensor values;
  node_context::duration since{0};
  /// When it was sent last.
  node_context::duration sent{0};
};

/// The worker of every protocol with parameter servers:
///
///   pull ──parameters of all servers──> compute ──gradient_ready──> push the
///                 ^                                                 gradient
///                 └─────────────────────────────────────────────────────┘
///
/// What a server does not answer within `communication.timeout` is sent again,
/// in case it was lost on its way; servers tell copies. With adaptive deadlines
/// that is sooner, and twice as long each time, up to the longest. After
/// `communication.max_missed` + 2 of these without an answer the run ends with
/// an error that names the server. (A server itself waits
/// `communication.timeout` for other workers before it answers this one, so a
/// first silence says nothing.) A server that cannot be reached in the view at
/// hand is asked once it can be again.
class gradient_worker : public protocol {
public:
  gradient_worker(node_context& context, const serving_options& options);

  caf::behavior behavior() override;
  std::vector<waiting> waits() const override;
  std::vector<metric_value> metrics() override;

  bool neighbours_changed(const edge_changes& x) override;

  /// A derived class that remembers more overrides it and calls it first.
  bool visit_state(state_visitor& visitor) override;

protected:
  node_context& context() noexcept { return context_; }

  // -- what makes another worker ----------------------------------------------

  /// A gradient has been computed. Returns what is told of it to the servers,
  /// which get what the node's gradient is now; nothing if they get nothing
  /// yet, and the worker goes on by itself.
  virtual std::optional<gradient_ready> use(const gradient_ready& x) {
    return x;
  }

  /// The node's parameters are those of the servers.
  virtual void renewed() {}

  /// The `index`-th server has answered.
  virtual void heard(size_t index);

  /// Whether the servers that have finished leave nothing to do.
  virtual bool is_over() const;

  /// The learning rate at which servers step along what is pushed.
  virtual double rate_of_push() { return context_.optimizer().learning_rate(); }

  // -- for those who go on while servers answer -------------------------------

  /// Pushes `values` to the `index`-th server alone, without waiting for the
  /// answer: `heard` says that it came.
  void push_ahead(size_t index, const gradient_ready& told, at::Tensor values);

  /// Whether the `index`-th server has answered all it was sent.
  bool answered(size_t index) const { return sources_[index].answered; }

  /// The newest parameters of the `index`-th server, and their version.
  const at::Tensor& newest(size_t index) const {
    return sources_[index].weights;
  }
  uint64_t version(size_t index) const { return *sources_[index].version; }

  /// Computes the next gradient unless an update was the run's last one.
  ///
  /// @param updated an update was made that is not counted yet
  void go_on(bool updated);

  /// How many there are, with this one.
  int64_t workers() const {
    return context_.nodes() - std::ssize(context_.servers());
  }

  /// Adds to the time that is reported as waited.
  void count_wait(node_context::duration x) { waited_ += x; }

private:
  /// One server and the newest part of the parameters it sent.
  struct source {
    node_id server = no_node;
    element_range part;
    std::optional<uint64_t> version;
    at::Tensor weights;
    bool answered = false;
    patience worth;
    /// Null if gradients are sent whole.
    std::unique_ptr<reducer> reduction{};
    /// What is sent of the gradient that waits for its answer.
    compressed_payload reduced{};
    std::optional<pushed_ahead> ahead{};
  };

  std::unique_ptr<reducer> reducer_for(const element_range& part);
  /// Tells a server that has lost everything what it sent last.
  void remind(node_id server);
  void begin_wait();
  void start_waiting();
  void stop_waiting();
  void wait_for_others();
  /// Takes the parameters that `weights` reads from a message; undefined ones
  /// cannot be used.
  void take(const message_stamp& stamp,
            const std::function<at::Tensor(const source&)>& weights);
  at::Tensor updated(const source& from, const partial_parameters& x);
  void take_gradient(const gradient_ready& x);
  at::Tensor pushed_to(const source& to);
  void ask(const source& from);
  void reduce(source& to);
  template <class Gradient>
  void push(const source& to, Gradient content);
  void proceed();
  void assemble();
  void ask_again();
  node_context::duration longest_wait() const;
  bool reaches(node_id server) const;

  node_context& context_;
  reducer_choice reduction_;
  /// Whether the updates of all workers belong to all.
  bool shared_steps_;
  deadline deadline_;
  std::vector<source> sources_;
  /// The gradient that waits for its answer; unset while pulling.
  std::optional<gradient_ready> pushed_;
  bool waiting_ = false;
  /// When the first question of this wait was asked, and how often it went
  /// unanswered.
  node_context::duration since_{0};
  int64_t silences_ = 0;
  node_context::duration waited_{0};
};

void visit_value(state_visitor& visitor, std::string_view name,
                 gradient_ready& x);

void visit_value(state_visitor& visitor, std::string_view name,
                 pushed_ahead& x);

} // namespace caps
