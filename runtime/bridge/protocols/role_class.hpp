#pragma once

#include "actors/protocols/core/message_spec.hpp"
#include "models/kernels/vector_loop.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "runtime/bridge/protocols/protocol_class.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The declarations of a subclass of `caps_runtime.Protocol`, for its factory
/// and the roles of all nodes.
class role_class {
public:
  using handler = protocol_wire::handler;

  /// A `caps_runtime.Optimizer`, with the values of its options.
  struct declared_optimizer : protocol_wire::optimizer {
    outer_optimizer_choice choice;
  };

  explicit role_class(std::unique_ptr<protocol_class> code);

  const protocol_class& code() const noexcept { return *code_; }

  /// Declares the class's own options and those of its optimizers. The
  /// functions below reflect their values.
  void describe(option_visitor& visitor);

  const std::vector<handler>& handlers() const {
    return code_->description().handlers;
  }

  const protocol_wire::role_traits& traits() const {
    return code_->traits<protocol_wire::role_traits>();
  }

  bool has_handler(std::string_view name) const;

  /// Whether the class asks for `protocol.compressor`.
  bool is_compressible() const;

  /// Returns the options for the class's group. They keep their compressor only
  /// if the class is `compressible`, since it may want the compressor only for
  /// its `compressed_messages`.
  template <class Options>
  Options group_options(Options options) const {
    if (!traits().compressible)
      options.compression = Options{}.compression;
    return options;
  }

  /// Returns the declared fields of a kind of message; unset if any fields are
  /// allowed.
  /// @param parameters the extent that "P" stands for
  std::optional<std::vector<field_spec>> fields_of(const std::string& kind,
                                                   int64_t parameters) const;

  const std::vector<declared_optimizer>& optimizers() const noexcept {
    return optimizers_;
  }

  /// Whether the class or one of its optimizers works per tensor.
  bool needs_whole_tensors() const;

  /// Splits the parameters into the declared number of fragments.
  /// @param whole_tensors whether the task or the compressor needs them
  /// @throws input_error if a fragment would be empty
  std::vector<element_range> fragments_of(const parameter_layout& layout,
                                          bool whole_tensors) const;

  /// Implements `protocol_factory::outer_optimizer_vectors`.
  std::optional<double> outer_vectors() const;

  /// Counts the vectors of shape [P] in a state attribute.
  double vectors_in(const std::string& attribute, size_t neighbors = 0) const;

  /// Returns the result of the method "cost", if any, or else `usual`.
  round_cost cost(const node_setting& node, round_cost usual) const;

  /// @throws input_error if options conflict or "validate" refuses the node
  void check(const node_setting& node) const;

private:
  std::unique_ptr<protocol_class> code_;
  std::vector<declared_optimizer> optimizers_;
};

/// These functions return the factory for each value of the attribute `group`.
std::unique_ptr<protocol_factory> make_python_neighbors(role_class code);
std::unique_ptr<protocol_factory> make_python_ring(role_class code);
std::unique_ptr<protocol_factory> make_python_servers(role_class code);
std::unique_ptr<protocol_factory> make_python_clients(role_class code);

} // namespace caps
