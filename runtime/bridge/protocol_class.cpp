#include "runtime/bridge/protocol_class.hpp"

#include "actors/protocols/core/attributed.hpp"
#include "runtime/scenario/task_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

template <class T>
interval<T> declared_range(const nlohmann::json& option) {
  interval<T> result;
  if (!option.at("min").is_null())
    option.at("min").get_to(result.min);
  if (!option.at("max").is_null())
    option.at("max").get_to(result.max);
  return result;
}

/// Declares an option of the type of its value.
struct option_declarer {
  option_visitor& visitor;
  const nlohmann::json& option;
  std::string name = option.at("name");
  std::string doc = option.at("doc");

  void operator()(bool& x) const { visitor.boolean(name, x, doc); }

  void operator()(int64_t& x) const {
    visitor.integer(name, x, declared_range<int64_t>(option), doc);
  }

  void operator()(double& x) const {
    visitor.real(name, x, declared_range<double>(option), doc);
  }

  void operator()(std::string& x) const {
    auto choices = option.at("choices").get<std::vector<std::string>>();
    if (option.value("path", false))
      visitor.file(name, x, doc);
    else if (choices.empty())
      visitor.text(name, x, doc);
    else
      visitor.choice(name, x, {choices.begin(), choices.end()}, doc);
  }
};

state_field parse_state_field(const nlohmann::json& x) {
  const auto& start = x.at("initial");
  const auto& copied = x.at("copied_on_join");
  return {.name = x.at("name"),
          .start = start.is_number()    ? initial::scalar
                   : start == "weights" ? initial::weights
                   : start == "buffers" ? initial::buffers
                   : start == "empty"   ? initial::empty
                                        : initial::zeros,
          .value = start.is_number() ? start.get<double>() : 0,
          .per_neighbor = x.at("per_neighbor"),
          .reset_on_view_change = x.at("reset_on_view_change"),
          .copied_on_join
          = copied.is_null() ? std::nullopt : std::optional{copied.get<bool>()},
          .shape = x.at("shape"),
          .type = parse_dtype(x.at("dtype"))};
}

nlohmann::json parameter_shapes(const parameter_layout* layout) {
  auto result = nlohmann::json::array();
  if (layout != nullptr)
    for (const auto& parameter : layout->entries())
      result.push_back(parameter.shape);
  return result;
}

/// Draws nothing from the node's stream, because the runtime may repeat a call
/// of `message`, for example after it has restored a snapshot.
uint64_t seed_of_call(const method_call& call, const node_context& node,
                      std::initializer_list<int64_t> position) {
  auto seed = derive_seed(node.shared_seed("python"), node.id(), call.method());
  for (auto x : position)
    seed = derive_seed(seed, x, "position");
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

protocol_class::protocol_class(std::shared_ptr<protocol_worker> worker,
                               python_protocol_source source)
  : worker_(std::move(worker)), source_(std::move(source)),
    name_(entry_point_name(source_.entry_point)) {
  for (const auto& x : worker_->description().at("options")) {
    const auto& value = x.at("default");
    auto& added = options_.emplace_back(option{&x, {}}).value;
    if (value.is_boolean())
      added = value.get<bool>();
    else if (value.is_number_integer())
      added = value.get<int64_t>();
    else if (value.is_number())
      added = value.get<double>();
    else
      added = value.get<std::string>();
  }
}

void protocol_class::describe(option_visitor& visitor) {
  source_.describe(visitor);
  describe_options(visitor);
}

std::unique_ptr<protocol_class> protocol_class::clone() const {
  auto result = std::make_unique<protocol_class>(worker_, source_);
  result->options_ = options_;
  result->configuration_ = configuration_;
  result->instance_ = instance_;
  return result;
}

void protocol_class::describe_options(option_visitor& visitor) {
  for (auto& x : options_)
    std::visit(option_declarer{visitor, *x.declaration}, x.value);
  attributed(name_, "its declaration", [this] { configure(); });
}

void protocol_class::configure() {
  auto values = nlohmann::json::object();
  for (const auto& x : options_)
    std::visit(
      [&](const auto& y) {
        values[x.declaration->at("name").get<std::string>()] = y;
      },
      x.value);
  worker_message request;
  request.fields["options"] = values.dump();
  if (request.fields["options"] == configuration_)
    return;
  use_worker([&](worker_channel& channel, shared_arena&) {
    instance_ = channel.call("configure", request, source_.timeout).fields;
  });
  configuration_ = values.dump();
}

std::vector<state_field>
protocol_class::state(const std::string& attribute) const {
  std::vector<state_field> result;
  for (const auto& x : trait(attribute))
    result.push_back(parse_state_field(x));
  return result;
}

std::vector<communication_mode> protocol_class::modes() const {
  std::vector<communication_mode> result;
  for (const auto& mode : trait("modes"))
    result.push_back(mode == "sync"    ? communication_mode::sync
                     : mode == "async" ? communication_mode::async
                                       : communication_mode::overlap);
  return result;
}

std::vector<field_size> protocol_class::field_sizes() const {
  std::shared_ptr<const protocol_class> code = clone();
  std::vector<field_size> result;
  for (const auto& declared : trait("field_sizes")) {
    auto field = declared.at("name").get<std::string>();
    if (declared.at("size") == "fixed")
      result.push_back(field_size::fixed(field));
    else if (declared.at("size") == "proportional")
      result.push_back(field_size::proportional(field));
    else
      result.push_back(
        {field, std::bind_front(&protocol_class::count_elements, code, field)});
  }
  return result;
}

int64_t protocol_class::count_elements(const std::string& field,
                                       const parameter_layout& layout) const {
  worker_message request, reply;
  request.fields["options"] = configuration_;
  request.fields["field"] = field;
  request.fields["shapes"] = parameter_shapes(&layout);
  try {
    use_worker([&](worker_channel& channel, shared_arena&) {
      reply = channel.call("count_elements", request, source_.timeout);
    });
  } catch (const error& e) {
    throw input_error(fmt::format("target: {}.field_sizes[\"{}\"]: {}", name_,
                                  field, e.what()));
  }
  return reply.fields.at("elements");
}

bool protocol_class::overrides(std::string_view method) const {
  return std::ranges::any_of(worker_->description().at("attributes"),
                             [&](const nlohmann::json& x) {
                               return x.get_ref<const std::string&>() == method;
                             });
}

void protocol_class::start() const {
  attributed(name_, "its declaration",
             [this] { use_worker([](worker_channel&, shared_arena&) {}); });
}

void protocol_class::use_worker(
  const std::function<void(worker_channel&, shared_arena&)>& job) const {
  std::lock_guard lock{mutex_};
  if (loss_)
    throw *loss_;
  try {
    worker_->use(job);
  } catch (const worker_lost_error& e) {
    loss_ = e;
    throw;
  }
}

named_values protocol_class::invoke(method_call& call, uint64_t seed,
                                    bool returns) const {
  nlohmann::json request;
  request["options"] = configuration_;
  request["seed"] = seed;
  request["returns"] = returns;
  named_values result;
  use_worker([&](worker_channel& channel, shared_arena& arena) {
    result = call.run(channel, arena, request, source_.timeout,
                      first_reads_[call.method()]);
  });
  return result;
}

void protocol_class::run(method_call& call, const node_context& node,
                         std::initializer_list<int64_t> position) const {
  invoke(call, seed_of_call(call, node, position), false);
}

named_values
protocol_class::message(method_call& call, const node_context& node,
                        std::initializer_list<int64_t> position) const {
  return invoke(call, seed_of_call(call, node, position), true);
}

void protocol_class::validate(const node_setting& node) const {
  if (overrides("validate"))
    inspect("validate", node, false);
}

named_values protocol_class::inspect(const std::string& method,
                                     const node_setting& node,
                                     bool returns) const {
  method_call call{method, method_call::access::read_only, at::kCPU};
  call.add_argument("setting",
                    {{"id", node.id},
                     {"nodes", node.nodes},
                     {"is_server", node.role == node_role::parameter_server},
                     {"in_neighbors", node.in_neighbors},
                     {"out_neighbors", node.out_neighbors},
                     {"directed", node.directed},
                     {"shared_init", node.shared_init},
                     {"shapes", parameter_shapes(node.layout)},
                     {"learning_rate", node.learning_rate}});
  try {
    return attributed(name_, method, [&] { return invoke(call, 0, returns); });
  } catch (const error& e) {
    throw input_error(e.what());
  }
}

} // namespace caps
