#pragma once

#include "actors/node/protocol.hpp"
#include "runtime/bridge/protocols/protocol_executor.hpp"
#include "runtime/bridge/protocols/python_protocol.hpp"

#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace caps {

/// Throws `input_error` if `source` expects another digest than `actual`.
/// @param key names the digest in [protocol]
void require_digest(const python_protocol_source& source,
                    const std::string& actual, std::string_view key);

/// The C++ handle of a user's Python protocol or compressor class, configured
/// with the options of one scenario. Factories read the class's declarations
/// from it, and nodes call the class's methods through it. Calls are
/// thread-safe.
class protocol_class {
public:
  protocol_class(std::shared_ptr<protocol_executor> executor,
                 python_protocol_source source);

  const std::string& name() const noexcept { return name_; }

  /// The declarations that do not depend on the values of options.
  const protocol_wire::class_description& description() const {
    return executor_->description();
  }

  /// Declares the options, and instantiates the class with their values.
  /// @throws input_error if the class refuses them or is invalid
  void describe(option_visitor& visitor);

  /// Like `describe`, but omits the keys of `python_protocol_source`.
  void describe_options(option_visitor& visitor);

  /// Returns a copy with the current values of the options.
  std::unique_ptr<protocol_class> clone() const;

  /// The values of the options, as a JSON object.
  const std::string& configuration() const noexcept { return configuration_; }

  /// The traits of the instance, whose type depends on its base class.
  /// @pre `describe` was called, as for the functions below
  template <class Traits>
  const Traits& traits() const {
    return std::get<Traits>(instance_.traits);
  }

  const protocol_wire::capabilities& capabilities() const noexcept {
    return instance_.capabilities;
  }

  /// Returns the bytes with which a task's executor can import this class and
  /// find `method`, to run it on the node's model. See
  /// `model_function::locator`.
  std::string locate(const std::string& method) const;

  /// The state that an attribute of the instance declares.
  std::vector<state_field> state(const std::string& attribute) const;

  /// The attribute "modes".
  std::vector<communication_mode> modes() const;

  /// How each message field grows with the model, for projecting traffic to the
  /// large model of `[target]`. The functions may outlive this object.
  std::vector<field_size> field_sizes() const;

  /// Whether the class overrides a method of its base class.
  bool overrides(std::string_view method) const;

  /// Starts the executor if necessary, so that the first step need not wait.
  void start() const;

  /// Runs a method with its generators seeded by `seed`.
  /// @param returns whether it returns named values
  /// @param peer the node, if it has neighbors of its own
  named_values invoke(method_call& call, uint64_t seed, bool returns,
                      node_id peer = no_node) const;

  /// Runs a method that returns nothing.
  /// @param position identifies the call within the run; seeds its generators
  void run(method_call& call, const node_context& node,
           std::initializer_list<int64_t> position) const;

  /// Like `run`, for a method that returns a message.
  named_values message(method_call& call, const node_context& node,
                       std::initializer_list<int64_t> position) const;

  /// Runs a method that takes a node's setting, before the run.
  /// @param returns whether it returns named numbers
  /// @throws input_error if it fails
  named_values inspect(const std::string& method, const node_setting& node,
                       bool returns = true) const;

  /// Runs the method "validate", if the class has it.
  void validate(const node_setting& node) const;

  /// Each of these runs the method of its name, if the class has it; see
  /// `protocol_factory`.
  /// @throws input_error if it fails
  std::string scenario_defaults(int64_t nodes) const;
  std::vector<std::string> scenario_warnings(const node_setting& node) const;

private:
  void configure();
  template <class Request>
  std::vector<std::string> lines_of(const std::string& method,
                                    const Request& request) const;
  /// Calls the function that `field_sizes` has for `field`.
  int64_t count_elements(const std::string& field,
                         const parameter_layout& layout) const;
  void use_executor(
    const std::function<void(executor_channel&, shared_file&)>& job) const;

  std::shared_ptr<protocol_executor> executor_;
  python_protocol_source source_;
  std::string name_;
  /// The class's options, with their current values.
  std::vector<protocol_wire::option> options_;
  /// The options of `instance_`, as a JSON object.
  std::string configuration_;
  protocol_wire::instance_description instance_;
  /// Set once the executor is lost permanently. Other nodes then fail at once,
  /// instead of each waiting for a timeout.
  mutable std::optional<executor_lost_error> loss_;
  /// The labels of the values that each method last read. Its next call gets
  /// these values in advance; see `method_call::run`. Each peer has its own
  /// entries, because labels contain the ids of its neighbors.
  mutable std::map<std::pair<node_id, std::string>, method_call::read_labels>
    reads_;
  mutable std::mutex mutex_;
};

} // namespace caps
