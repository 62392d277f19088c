// Runs one rank of a `torch.distributed` script on a simulated node. This is
// the protocol behind `caps_runtime launch` for such scripts. The script runs
// in a Python subprocess, and its collectives become messages on the simulated
// network. A call's `key` is the same on all ranks that take part.

#include "runtime/bridge/programs/program_role.hpp"
#include "runtime/bridge/programs/rank_operation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <set>
#include <utility>

namespace caps {

namespace {

/// Checks that all ranks of a group call the same collectives in the same
/// order. The ranks share this object, so the check causes no traffic.
class collective_check {
public:
  /// @throws error if another rank has made a different call at this position
  void enter(node_id rank, const program_wire::rank_call& call) {
    const auto& signature = call.collective->signature;
    auto& first = open_.try_emplace(call.key, entry{rank, signature, call.text})
                    .first->second;
    if (first.signature != signature)
      throw error(fmt::format(
        "mismatched collectives; all ranks of a group must make the same calls "
        "in the same order\n  rank {}: {}\n  rank {}: {}",
        first.rank, first.text, rank, call.text));
    if (++first.count == call.collective->size)
      open_.erase(call.key);
  }

private:
  struct entry {
    node_id rank;
    std::string signature;
    std::string text;
    int64_t count = 0;
  };

  std::map<int64_t, entry> open_;
};

/// The data that all ranks of a run share, to detect inconsistencies between
/// them.
struct rank_checks {
  collective_check calls;
  /// The FLOPs that correspond to `compute.step_time`, as reported by the first
  /// rank that knew them.
  double step_flops = 0;
};

/// One rank of a `torch.distributed` script. The collectives of a group run one
/// after the other, and all other operations concurrently.
class rank_role final : public program_role {
public:
  rank_role(node_context& node, const program_factory& options,
            rank_checks& checks)
    : program_role(node, "torch_distributed", options,
                   fmt::format("rank {}", node.id())),
      options_(options), checks_(checks) {
    for (auto kind :
         {"all_gather", "all_reduce", "all_to_all", "barrier", "broadcast",
          "gather", "received", "reduce", "reduce_scatter", "scatter", "send"})
      on_message(kind, &rank_role::receive);
  }

private:
  /// Numbers the messages to and from one rank, to deliver them in order even
  /// if the simulated links reorder them. No message is lost, because a
  /// launched program refuses `link.message_loss`.
  struct connection {
    uint64_t sent = 0;
    int64_t delivered = 0;
    std::map<int64_t, named_values> early;
  };

  struct call_totals {
    int64_t calls = 0;
    duration waited{0};
  };

  void begin_operation(program_wire::start_operation command) override {
    auto& call = std::get<program_wire::rank_call>(command.operation);
    if (call.collective)
      checks_.calls.enter(node().id(), call);
    compare_step(call.step_flops);
    ++call_sites_[call.call_site].calls;
    operations_.emplace(command.id, std::move(call));
    advance();
  }

  /// Warns if `compute.step_time` stands for different amounts of work on
  /// different ranks.
  void compare_step(double flops) {
    constexpr double ratio_max = 1.15;
    if (checks_.step_flops == 0)
      checks_.step_flops = flops;
    auto [least, most] = std::minmax(flops, checks_.step_flops);
    if (least > 0 && most > ratio_max * least)
      options_.warn_once(node(),
                         "compute.step_time: it is the time of each rank's "
                         "first step, but these differed in their work; "
                         "compute.peak_tflops does not depend on steps");
  }

  node_id awaited_node(int64_t id) const override {
    auto found = operations_.find(id);
    return found != operations_.end() ? found->second.awaited() : no_node;
  }

  void count_wait(int64_t operation, duration time) override {
    if (auto found = operations_.find(operation); found != operations_.end())
      call_sites_[found->second.call().call_site].waited += time;
  }

  void add_metrics(std::vector<metric_value>& values) override {
    for (const auto& [call_site, totals] : call_sites_) {
      values.push_back(
        {"call_count", call_site, 0, static_cast<double>(totals.calls)});
      values.push_back(
        {"call_wait_seconds", call_site, 0, to_seconds(totals.waited)});
    }
  }

  void receive(const event& message) {
    auto& edge = connections_[message.from];
    // Hold the message until all earlier ones from its sender have arrived.
    // Then file it under the key of the call that it belongs to.
    edge.early.emplace(message.values.count("number"), message.values);
    while (auto next = edge.early.extract(edge.delivered)) {
      ++edge.delivered;
      const auto* data = next.mapped().find("data");
      arrived_[next.mapped().count("key")].push_back(
        {message.from, data != nullptr ? *data : at::Tensor{}});
    }
    advance();
  }

  void transmit(const program_wire::rank_call& call, node_id to,
                const at::Tensor& data) {
    named_values values{
      {"key", static_cast<double>(call.key)},
      {"number", static_cast<double>(connections_[to].sent++)}};
    if (data.defined())
      values.set({"data", data});
    send(to, call.kind, std::move(values));
  }

  std::optional<rank_operation::incoming> take(int64_t key, node_id from) {
    auto queue = arrived_.find(key);
    if (queue == arrived_.end())
      return {};
    auto first
      = std::ranges::find_if(queue->second, [from](const auto& arrival) {
          return from == no_node || arrival.from == from;
        });
    if (first == queue->second.end())
      return {};
    auto result = std::move(*first);
    queue->second.erase(first);
    if (queue->second.empty())
      arrived_.erase(queue);
    return result;
  }

  /// Advances the operations in the order of the program's calls. An unfinished
  /// collective blocks the later collectives of its process group.
  void advance() {
    std::set<int64_t> busy_groups;
    for (auto i = operations_.begin(); i != operations_.end();) {
      auto& operation = i->second;
      const auto& call = operation.call();
      auto is_queued
        = call.collective && busy_groups.contains(call.collective->group);
      if (!is_queued
          && operation.advance(
            {[&](node_id to, const at::Tensor& data) {
               transmit(call, to, data);
             },
             [&](node_id from) { return take(call.key, from); }})) {
        complete_operation(i->first, operation.take_result());
        i = operations_.erase(i);
        continue;
      }
      if (call.collective)
        busy_groups.insert(call.collective->group);
      ++i;
    }
  }

  const program_factory& options_;
  rank_checks& checks_;
  /// In the order of the program's calls.
  std::map<int64_t, rank_operation> operations_;
  std::map<node_id, connection> connections_;
  std::map<std::string, call_totals> call_sites_;
  /// The messages that no operation has taken yet, grouped by their key.
  std::map<int64_t, std::list<rank_operation::incoming>> arrived_;
};

/// The protocol that runs an unmodified `torch.distributed` script, with one
/// rank per node.
class torch_distributed final : public program_factory {
public:
  void describe(option_visitor& visitor) override {
    describe_command(visitor);
    program_factory::describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    require_execution();
    return std::make_unique<rank_role>(node, *this, *checks_);
  }

private:
  std::shared_ptr<program_factory> fresh_copy(size_t) const override {
    auto result = std::make_shared<torch_distributed>(*this);
    result->checks_ = std::make_shared<rank_checks>();
    return result;
  }

  std::shared_ptr<rank_checks> checks_;
};

} // namespace

std::unique_ptr<protocol_factory> make_torch_distributed() {
  return std::make_unique<torch_distributed>();
}

} // namespace caps
