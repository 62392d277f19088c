// Reads the declarations of a user's Python protocol or compressor class, and
// calls its methods. The class lives in a Python subprocess (the executor),
// which instantiates it with the values of the scenario's options.

#include "runtime/bridge/protocols/protocol_class.hpp"

#include "actors/protocols/core/attributed.hpp"
#include "runtime/scenario/task_options.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

template <class T>
interval<T> declared_range(std::optional<T> min, std::optional<T> max) {
  interval<T> result;
  result.min = min.value_or(result.min);
  result.max = max.value_or(result.max);
  return result;
}

/// Declares an option of the type of its value.
struct option_declarer {
  option_visitor& visitor;
  const std::string& name;
  const std::string& doc;

  void operator()(protocol_wire::flag_option& option) const {
    visitor.boolean(name, option.value, doc);
  }

  void operator()(protocol_wire::integer_option& option) const {
    visitor.integer(name, option.value, declared_range(option.min, option.max),
                    doc);
  }

  void operator()(protocol_wire::real_option& option) const {
    visitor.real(name, option.value, declared_range(option.min, option.max),
                 doc);
  }

  void operator()(protocol_wire::text_option& option) const {
    auto& [value, choices, is_path] = option;
    if (is_path)
      visitor.file(name, value, doc);
    else if (choices.empty())
      visitor.text(name, value, doc);
    else
      visitor.choice(name, value, {choices.begin(), choices.end()}, doc);
  }
};

state_field to_state_field(const protocol_wire::state_field& declared) {
  const auto& start = declared.initial;
  return {.name = declared.name,
          .start = start.empty()        ? initial::scalar
                   : start == "weights" ? initial::weights
                   : start == "buffers" ? initial::buffers
                   : start == "empty"   ? initial::empty
                                        : initial::zeros,
          .value = std::visit(
            [](const auto& number) { return at::Scalar{number.value}; },
            declared.value),
          .per_neighbor = declared.per_neighbor,
          .reset_on_view_change = declared.reset_on_view_change,
          .copied_on_join = declared.copied_on_join,
          .shape = declared.shape,
          .type = declared.dtype};
}

node_id id_if_peer(const node_context& node) {
  return node.role() == node_role::peer ? node.id() : no_node;
}

std::vector<std::vector<int64_t>>
parameter_shapes(const parameter_layout* layout) {
  std::vector<std::vector<int64_t>> result;
  if (layout != nullptr)
    for (const auto& parameter : layout->entries())
      result.push_back(parameter.shape);
  return result;
}

protocol_wire::node_setting wire_setting(const node_setting& node) {
  return {.id = node.id,
          .nodes = node.nodes,
          .is_server = node.role == node_role::parameter_server,
          .in_neighbors = node.in_neighbors,
          .out_neighbors = node.out_neighbors,
          .directed = node.directed,
          .shared_init = node.shared_init,
          .learning_rate = node.learning_rate,
          .shapes = parameter_shapes(node.layout)};
}

/// Returns the seed of Python's random generators for one call. The seed is not
/// drawn from the node's stream, because it must be the same if the runtime
/// repeats a call of `message`, for example after restoring a snapshot.
/// `position` identifies the call within the run, such as by its step and
/// neighbor.
uint64_t seed_of_call(const method_call& call, const node_context& node,
                      std::initializer_list<int64_t> position) {
  auto seed = derive_seed(node.shared_seed("python"), node.id(), call.method());
  for (auto coordinate : position)
    seed = derive_seed(seed, coordinate, "position");
  return seed;
}

} // namespace

void require_digest(const python_protocol_source& source,
                    const std::string& actual, std::string_view key) {
  if (!source.digest.empty() && source.digest != actual)
    throw input_error(fmt::format(
      "{}: the code does not match the scenario: its SHA-256, with the modules "
      "that it imports from its directory, is {}, but protocol.{} is {}",
      source.entry_point, actual, key, source.digest));
}

protocol_class::protocol_class(std::shared_ptr<protocol_executor> executor,
                               python_protocol_source source)
  : executor_(std::move(executor)), source_(std::move(source)),
    name_(entry_point_name(source_.entry_point)),
    options_(executor_->description().options) {}

void protocol_class::describe(option_visitor& visitor) {
  source_.describe(visitor);
  describe_options(visitor);
}

std::unique_ptr<protocol_class> protocol_class::clone() const {
  auto result = std::make_unique<protocol_class>(executor_, source_);
  result->options_ = options_;
  result->configuration_ = configuration_;
  result->instance_ = instance_;
  return result;
}

void protocol_class::describe_options(option_visitor& visitor) {
  for (auto& [key, doc, domain] : options_)
    std::visit(option_declarer{visitor, key, doc}, domain);
  attributed(name_, "its declaration", [this] { configure(); });
}

void protocol_class::configure() {
  auto values = nlohmann::json::object();
  for (const auto& option : options_)
    std::visit([&](const auto& domain) { values[option.name] = domain.value; },
               option.domain);
  protocol_wire::configure request{values.dump()};
  // Scenarios are described many times, so instantiate the class only if the
  // options have changed.
  if (request.options == configuration_)
    return;
  use_executor([&](executor_channel& channel, shared_file&) {
    instance_ = channel.call(request, source_.timeout);
  });
  configuration_ = request.options;
}

std::string protocol_class::locate(const std::string& method) const {
  std::string result;
  wire_writer{result}.message(protocol_wire::function_locator{
    executor_->entry_point(), description().file_digests, configuration_,
    method});
  return result;
}

std::vector<state_field>
protocol_class::state(const std::string& attribute) const {
  std::vector<state_field> result;
  for (const auto& declared : instance_.states.at(attribute))
    result.push_back(to_state_field(declared));
  return result;
}

std::vector<communication_mode> protocol_class::modes() const {
  std::vector<communication_mode> result;
  for (const auto& mode : instance_.modes)
    result.push_back(mode == "sync"    ? communication_mode::sync
                     : mode == "async" ? communication_mode::async
                                       : communication_mode::overlap);
  return result;
}

std::vector<field_size> protocol_class::field_sizes() const {
  std::shared_ptr<const protocol_class> code = clone();
  std::vector<field_size> result;
  for (const auto& [field, rule] : instance_.field_sizes) {
    if (rule == "fixed")
      result.push_back(field_size::fixed(field));
    else if (rule == "proportional")
      result.push_back(field_size::proportional(field));
    else
      result.push_back(
        {field, std::bind_front(&protocol_class::count_elements, code, field)});
  }
  return result;
}

int64_t protocol_class::count_elements(const std::string& field,
                                       const parameter_layout& layout) const {
  protocol_wire::count_elements request{configuration_, field,
                                        parameter_shapes(&layout)};
  protocol_wire::integer reply;
  try {
    use_executor([&](executor_channel& channel, shared_file&) {
      reply = channel.call(request, source_.timeout);
    });
  } catch (const error& e) {
    throw input_error(fmt::format("target: {}.field_sizes[\"{}\"]: {}", name_,
                                  field, e.what()));
  }
  return reply.value;
}

bool protocol_class::overrides(std::string_view method) const {
  return std::ranges::contains(description().attributes, method);
}

void protocol_class::start() const {
  attributed(name_, "its declaration",
             [this] { use_executor([](executor_channel&, shared_file&) {}); });
}

void protocol_class::use_executor(
  const std::function<void(executor_channel&, shared_file&)>& job) const {
  std::lock_guard lock{mutex_};
  if (loss_)
    throw *loss_;
  try {
    executor_->use(job);
  } catch (const executor_lost_error& e) {
    loss_ = e;
    throw;
  }
}

named_values protocol_class::invoke(method_call& call, uint64_t seed,
                                    bool returns, node_id peer) const {
  call.prepare(configuration_, seed, returns);
  named_values result;
  use_executor([&](executor_channel& channel, shared_file& arena) {
    result = call.run(channel, arena, source_.timeout,
                      reads_[{peer, call.method()}]);
  });
  return result;
}

void protocol_class::run(method_call& call, const node_context& node,
                         std::initializer_list<int64_t> position) const {
  invoke(call, seed_of_call(call, node, position), /*returns=*/false,
         id_if_peer(node));
}

named_values
protocol_class::message(method_call& call, const node_context& node,
                        std::initializer_list<int64_t> position) const {
  return invoke(call, seed_of_call(call, node, position), /*returns=*/true,
                id_if_peer(node));
}

void protocol_class::validate(const node_setting& node) const {
  if (overrides("validate"))
    inspect("validate", node, /*returns=*/false);
}

template <class Request>
std::vector<std::string>
protocol_class::lines_of(const std::string& method,
                         const Request& request) const {
  protocol_wire::text_lines reply;
  try {
    if (overrides(method))
      use_executor([&](executor_channel& channel, shared_file&) {
        reply = channel.call(request, source_.timeout);
      });
  } catch (const error& e) {
    throw input_error(fmt::format("{}.{}: {}", name_, method, e.what()));
  }
  return reply.lines;
}

std::string protocol_class::scenario_defaults(int64_t nodes) const {
  protocol_wire::scenario_defaults request{configuration_, nodes};
  return join(lines_of("scenario_defaults", request), "\n");
}

std::vector<std::string>
protocol_class::scenario_warnings(const node_setting& node) const {
  protocol_wire::scenario_warnings request{configuration_, wire_setting(node)};
  return lines_of("scenario_warnings", request);
}

named_values protocol_class::inspect(const std::string& method,
                                     const node_setting& node,
                                     bool returns) const {
  method_call call{method, method_call::access::read_only, at::kCPU};
  call.add_argument(wire_setting(node));
  try {
    return attributed(name_, method,
                      [&] { return invoke(call, /*seed=*/0, returns); });
  } catch (const error& e) {
    throw input_error(e.what());
  }
}

} // namespace caps
