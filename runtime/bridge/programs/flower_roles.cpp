// The protocol "flower", which runs an unmodified Flower app. The server node
// runs the ServerApp, and each client node calls the ClientApp. Their messages
// cross the simulated network.

#include "actors/node/online_times.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/bridge/programs/program_role.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>
#include <mutex>
#include <utility>

namespace caps {

namespace {

/// Flower's message types, without the name of a custom action.
constexpr std::array flower_kinds{"train", "evaluate", "query"};

/// What all clients of a simulation share, outside the simulated network.
struct flower_simulation {
  /// A script may run several simulations, one after the other.
  int64_t number = 0;
  /// The pickled ClientApp of a script; unset for an app.
  std::optional<at::Tensor> client_app{};
  /// The most FLOPs that a client has reported for a step.
  double step_flops = 0;
};

/// Runs the ServerApp. An operation is a request to one client, with a
/// serialized Flower message, or the start of a script's simulation.
class flower_server final : public program_role {
public:
  flower_server(node_context& node, const program_factory& options,
                duration deadline, flower_simulation& simulation)
    : program_role(node, "flower", options, "the ServerApp"),
      deadline_(deadline), simulation_(simulation) {
    on("answered", &flower_server::answered);
  }

private:
  void begin_operation(program_wire::start_operation command) override {
    if (const auto* next
        = std::get_if<program_wire::simulation_start>(&command.operation)) {
      simulation_ = {simulation_.number + 1, next->client_app};
      return complete_operation(command.id, {});
    }
    const auto& [client, kind, time_to_live, content]
      = std::get<program_wire::client_request>(command.operation);
    auto ttl = program_duration(time_to_live);
    if (deadline_.count() > 0)
      ttl = std::min(ttl, deadline_);
    auto time_online = offline_from(client) - node().now();
    auto goes_offline = time_online <= ttl;
    ttl = std::min(ttl, time_online);
    named_values fields{{"message", content},
                        {"expires", to_seconds(node().now() + ttl)}};
    if (goes_offline)
      fields.set({"goes_offline", 1.0});
    auto trains = kind == "train";
    if (trains)
      node().count_contribution({client, contribution::kind::sampled});
    request(client, kind, std::move(fields),
            {"answered",
             {{"id", static_cast<double>(command.id)},
              {"client", static_cast<double>(client)},
              {"trains", trains ? 1.0 : 0.0}}},
            {.deadline = ttl});
  }

  void answered(const event& reply) {
    program_wire::operation_result result;
    auto client = static_cast<node_id>(reply.kept.count("client"));
    if (reply.missing.empty())
      result.tensors.push_back({"message", reply["message"]});
    else
      result.is_unavailable
        = !reply.dropouts.empty() || !peers().is_available(client);
    if (reply.kept.count("trains") != 0)
      node().count_contribution(
        {client, reply.missing.empty()   ? contribution::kind::accepted
                 : result.is_unavailable ? contribution::kind::lost
                                         : contribution::kind::late});
    complete_operation(reply.kept.count("id"), std::move(result));
  }

  std::vector<node_id> absent_clients() const override {
    std::vector<node_id> absent;
    for (node_id client = 0; client < node().id(); ++client)
      if (!peers().is_available(client) || offline_from(client) == node().now())
        absent.push_back(client);
    return absent;
  }

  duration offline_from(node_id client) const {
    const auto* times = node().availability();
    return times ? times->offline_from(client, node().now())
                 : online_times::never;
  }

  duration deadline_;
  flower_simulation& simulation_;
};

/// The processes that run the ClientApp. They start when needed, and keep no
/// client state. Thread-safe.
class client_app_pool {
public:
  /// Has at most `size` processes, because each takes memory on a GPU.
  explicit client_app_pool(size_t size) : slots_(size) {}

  /// Throws like `executor_channel::call`, and then drops the process.
  program_wire::client_result call(const program_factory& options,
                                   program_wire::run_client_app request) {
    auto index = lock_slot();
    auto& [mutex, kept] = slots_[index];
    std::lock_guard lock{mutex, std::adopt_lock};
    auto process = kept ? std::move(kept) : options.start_process();
    request.settings.device_slot = own_device_share().slot(index);
    auto reply = process->call(request, options.timeout());
    kept = std::move(process);
    return reply;
  }

private:
  struct slot {
    std::mutex mutex;
    std::unique_ptr<executor_channel> process;
  };

  /// Locks the first free slot. All are busy only if the event loop makes a
  /// call beside the compute threads.
  size_t lock_slot() {
    for (size_t index = 0; index < slots_.size(); ++index)
      if (slots_[index].mutex.try_lock())
        return index;
    slots_.front().mutex.lock();
    return 0;
  }

  std::vector<slot> slots_;
};

/// The options of the protocol, and the factory of its roles.
class flower final : public program_factory,
                     public std::enable_shared_from_this<flower> {
public:
  void describe(option_visitor& visitor) override {
    visitor.code_file("app", app_,
                      "the directory with the app's pyproject.toml");
    visitor.text("run_config", run_config_,
                 "overrides of its configuration, such as \"lr=0.1 rounds=5\"");
    describe_command(visitor);
    visitor.time("deadline", deadline_,
                 "a client's reply counts as timed out after this time; "
                 "\"0s\": only the strategy's own timeout applies");
    program_factory::describe(visitor);
  }

  std::optional<std::string> program() const override {
    if (app_.empty())
      return program_factory::program();
    // Take the directory's name, whether or not the path ends with a slash.
    return (std::filesystem::path{app_} / "")
      .lexically_normal()
      .parent_path()
      .filename()
      .string();
  }

  void check_files() const override {
    if (has_command()) {
      if (!app_.empty() || !run_config_.empty())
        throw input_error("protocol: app and run_config conflict with script, "
                          "module and arguments; remove one of the two groups");
      return program_factory::check_files();
    }
    auto file = std::filesystem::path{app_} / "pyproject.toml";
    // A replay uses the saved copy, so the original need not exist.
    if (sources().kept().contains(file.lexically_normal().string()))
      return;
    if (std::error_code unknown; app_.empty() || !exists(file, unknown))
      throw input_error(fmt::format("protocol.app: {} does not exist; expected "
                                    "the directory of a Flower app",
                                    file.string()));
  }

  program_wire::settings settings(node_context& node) const override {
    auto result = program_factory::settings(node);
    result.app = app_;
    result.run_config = run_config_;
    return result;
  }

  server_requirements servers() const override {
    return {.servers = 1,
            .shared_steps = true,
            .workers_update = true,
            .rounds = federated_rounds{}};
  }

  std::unique_ptr<protocol> make(node_context& node) const override;

  /// Calls the ClientApp.
  program_wire::client_result
  call(const program_wire::run_client_app& request) const {
    return pool_->call(*this, request);
  }

private:
  std::shared_ptr<program_factory> fresh_copy(size_t threads) const override {
    auto result = std::make_shared<flower>(*this);
    result->pool_ = std::make_shared<client_app_pool>(threads);
    result->simulation_ = std::make_shared<flower_simulation>();
    return result;
  }

  std::string app_;
  std::string run_config_;
  std::chrono::nanoseconds deadline_{0};
  std::shared_ptr<client_app_pool> pool_;
  std::shared_ptr<flower_simulation> simulation_;
};

/// One simulated Flower client. It passes the server's messages to the
/// ClientApp one at a time, and keeps the client's state between them.
class flower_client final : public dynamic_role {
public:
  /// `app` and `simulation` must outlive the role.
  flower_client(node_context& node, const flower& app,
                flower_simulation& simulation)
    : dynamic_role(node, "flower"), app_(app), simulation_(simulation),
      timer_(node) {
    // A request to train costs at least one step, and any other at least a
    // third of one; see launch_rules.md.
    for (std::string_view kind : flower_kinds)
      on_message(std::string{kind}, [this, kind](const event& request) {
        queue_.push_back({request, kind == "train" ? 1 : 1. / 3});
        if (queue_.size() == 1)
          call_app();
      });
    on("called", &flower_client::charge_rest);
    on("answer", &flower_client::answer);
    // Retained state survives if the client is evicted without a crash.
    declared_state().add("state", state_, {.retained = true});
    declared_state().add("simulation", state_simulation_, {.retained = true});
  }

private:
  struct queued_request {
    event request;
    /// The minimum simulated cost of the request, in steps. The simulation can
    /// advance this far without the ClientApp's result, which lets several
    /// clients compute in parallel.
    double steps_min = 0;
  };

  /// Starts the next request that has not expired, if any. `occupy` keeps the
  /// node busy for a simulated time, and then calls the named handler.
  void call_app() {
    std::erase_if(queue_, [this](const queued_request& queued) {
      return queued.request.values.scalar("expires")
             <= to_seconds(node().now());
    });
    if (queue_.empty())
      return;
    const auto& [request, steps_min] = queue_.front();
    // First let the minimum time pass, while the ClientApp computes in the
    // background. `charge_rest` then adds the time that exceeds the minimum.
    auto time = node().speed().measure ? timer_.measured(0)
                                       : timer_.modeled(steps_min, 0);
    node().begin_round(static_cast<int64_t>(request.version));
    // If the script has started another simulation, the client starts afresh.
    if (std::exchange(state_simulation_, simulation_.number)
        != simulation_.number)
      state_.clear();
    program_wire::run_client_app call{.settings = app_.settings(node()),
                                      .now = node().now().count(),
                                      .step_time = to_seconds(time) / steps_min,
                                      .step_flops = simulation_.step_flops,
                                      .message = request["message"],
                                      .client_app = simulation_.client_app};
    if (!state_.empty())
      call.state = state_.front();
    result_ = std::make_shared<program_wire::client_result>();
    occupy({time, [app = app_.shared_from_this(), call,
                   result = result_] { *result = app->call(call); }},
           "called");
  }

  /// Lets the remaining simulated time of the call pass. Its full cost is known
  /// only now that the ClientApp has returned.
  void charge_rest() {
    const auto& work = result_->work;
    auto steps = work.steps - queue_.front().steps_min;
    auto slept = result_->slept;
    occupy(
      {node().speed().measure
         ? timer_.measured(work.cpu_seconds + slept / node().speed().slowdown)
         : timer_.modeled(steps, work.flops) + program_duration(slept)},
      "answer");
  }

  void answer() {
    auto result = std::exchange(result_, nullptr);
    // A client that has gone offline meanwhile loses the work of this call.
    const auto& request = queue_.front().request;
    auto is_lost
      = request.values.contains("goes_offline")
        && request.values.scalar("expires") <= to_seconds(node().now());
    if (result->state && !is_lost)
      state_ = {*result->state};
    node().skip_to(step() + result->completed_steps);
    node().count_steps(result->completed_steps);
    simulation_.step_flops
      = std::max(simulation_.step_flops, result->step_flops);
    for (const auto& text : result->warnings)
      app_.warn_once(node(), text);
    app_.check_file_use(node(), result->files);
    if (!is_lost)
      reply(request.request, {{"message", result->message}});
    node().end_round();
    queue_.pop_front();
    call_app();
  }

  const flower& app_;
  flower_simulation& simulation_;
  program_timer timer_;
  std::deque<queued_request> queue_;
  /// Flower's serialized `Context.state`, once a call has succeeded.
  std::vector<at::Tensor> state_;
  /// The number of the simulation that `state_` belongs to.
  int64_t state_simulation_ = 0;
  std::shared_ptr<program_wire::client_result> result_;
};

std::unique_ptr<protocol> flower::make(node_context& node) const {
  require_execution();
  if (node.role() == node_role::parameter_server)
    return std::make_unique<flower_server>(node, *this, deadline_,
                                           *simulation_);
  return std::make_unique<flower_client>(node, *this, *simulation_);
}

} // namespace

std::unique_ptr<protocol_factory> make_flower() {
  return std::make_unique<flower>();
}

} // namespace caps
