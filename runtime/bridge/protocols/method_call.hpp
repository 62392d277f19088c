#pragma once

#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "runtime/bridge/protocols/protocol_wire.hpp"
#include "runtime/bridge/transport/executor_channel.hpp"
#include "runtime/bridge/transport/shared_file.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace caps {

/// One call of a method of a Python protocol, which runs in a subprocess (the
/// executor). Tensors pass through shared memory (the arena). The node lives in
/// this process, so the running method sends requests to read the node's
/// tensors and to perform operations. The caller makes these available with
/// `bind` and `define`, and `run` answers the requests. The Python side is
/// `NodeLink` in _executor/protocols/node_link.py.
///
/// Python gets a copy of a value when it first reads it, so it cannot corrupt a
/// tensor that other nodes share. If Python modifies the copy in place, the
/// change is assigned to the node before the next operation and at the end of
/// the call. Modifying a read-only value is an error.
///
/// If the executor crashes, the method may already have changed the node, and
/// those operations must not be performed twice. The call therefore logs its
/// answers. A new executor runs the method from the start, and is answered from
/// the log until it makes its first new request.
class method_call {
public:
  enum class access : uint8_t { read_only, read_write };

  using argument = decltype(protocol_wire::call_method::arguments)::value_type;
  /// Entry i names the values that a method read after i operations. See
  /// `protocol_wire::returned::reads`.
  using read_labels = std::vector<std::vector<std::string>>;

  /// Returns an undefined tensor if the value is not available.
  using getter = std::function<at::Tensor()>;
  using setter = std::function<void(const at::Tensor&)>;

  /// @param device where tensors from Python are moved
  method_call(std::string method, access mode, c10::Device device)
    : mode_(mode), device_(device), request_{.method = std::move(method)} {}

  const std::string& method() const noexcept { return request_.method; }

  void add_argument(argument next) {
    request_.arguments.push_back(std::move(next));
  }

  /// Lets the method read a tensor through `get`, and assign it through `set`.
  /// Without `set`, the tensor is read-only.
  /// @param label its Python expression, which errors quote
  /// @param takes_any_shape whether a new value may differ in dtype and shape
  void bind(std::string label, getter get, setter set = {},
            bool takes_any_shape = false);

  /// These overloads bind each field as `label['name']`, and return the names.
  /// `state` or `message` must outlive the call.
  std::vector<std::string> bind(const std::string& label, state_table& state);
  std::vector<std::string> bind(const std::string& label,
                                const named_values& message);

  /// Lets the method perform an operation that leaves the node unchanged. A
  /// later definition of the same operation replaces an earlier one.
  /// @param perform takes the `Operation` record, and returns an
  ///   `Operation::result` or the only field of that record. It returns a
  ///   tensor if the result is a `place`, and void if the result is `nothing`.
  template <class Operation, class Function>
  void define_query(Function perform) {
    operations_.push_back(
      {record_name<Operation>(),
       [perform](method_call& call, const wire_reader& encoded) {
         return call.outcome_of(perform, encoded.as<Operation>());
       }});
  }

  /// Like `define_query`, for an operation that may change the node. Has no
  /// effect if the call is read-only.
  template <class Operation, class Function>
  void define(Function perform) {
    if (mode_ == access::read_write)
      define_query<Operation>(std::move(perform));
  }

  /// These functions convert arguments of the current operation to tensors,
  /// which remain valid after the call.
  at::Tensor tensor(const protocol_wire::place& source);
  std::vector<at::Tensor>
  tensors(const std::vector<protocol_wire::place>& sources);
  named_values values(const std::vector<protocol_wire::named_place>& sources);

  /// Sets the class's options as JSON, the seed of Python's random generators,
  /// and whether the method returns named values.
  void prepare(std::string options, uint64_t seed, bool returns);

  /// Calls the method, and returns its result.
  /// Throws like `executor_channel::call`, or `error` for a refused change.
  /// After `executor_exit_error`, it may be called again with a new executor.
  /// @param reads the labels that the method read in its previous call. Their
  ///   values are sent in advance, which saves round trips. On return, `reads`
  ///   holds the labels of this call.
  named_values run(executor_channel& channel, shared_file& arena,
                   std::chrono::nanoseconds timeout, read_labels& reads);

private:
  using outcome = decltype(protocol_wire::answer::outcome);

  struct offered_operation {
    std::string_view name;
    std::function<outcome(method_call&, const wire_reader&)> perform;
  };

  struct binding {
    getter get;
    setter set;
    bool takes_any_shape = false;
  };

  /// A value that has a copy in the arena.
  struct arena_copy {
    std::string label;
    at::Tensor original;
    /// `original` as a contiguous CPU tensor.
    at::Tensor host;
    size_t offset = 0;
  };

  /// The call itself, or the answer to one of the method's requests.
  struct sent_message {
    size_t request_hash = 0;
    /// Unused for the call itself.
    protocol_wire::answer answer{};
    /// The contiguous CPU tensors that go with it, by offset in the arena.
    std::vector<std::pair<size_t, at::Tensor>> tensors{};
  };

  template <class Function, class Operation>
  outcome outcome_of(const Function& perform, const Operation& operation) {
    using result = typename Operation::result;
    if constexpr (std::is_same_v<result, protocol_wire::nothing>) {
      perform(operation);
      return {};
    } else if constexpr (std::is_same_v<result, protocol_wire::place>) {
      return attach(perform(operation).cpu().contiguous());
    } else {
      return result{perform(operation)};
    }
  }

  protocol_wire::answer answer(const wire_reader& request,
                               const read_labels& reads);
  outcome execute(const wire_reader& request);
  /// Sends in advance the values that the previous call read at this point,
  /// that is, after the same number of operations.
  std::map<std::string, protocol_wire::place>
  prefetch_values(const read_labels& reads);
  protocol_wire::place share_value(const std::string& label);
  /// Adds a tensor to the last message of the log.
  protocol_wire::place attach(const at::Tensor& host);
  at::Tensor copy_from_arena(at::ScalarType type, at::IntArrayRef shape,
                             size_t offset);
  void assign(const std::string& label, const at::Tensor& value);

  /// Whether the node still holds the value.
  bool is_current(const arena_copy& copy) const;
  bool is_writable(const std::string& label) const;
  bool was_modified(const arena_copy& copy);
  /// Assigns the copies that Python has modified in place.
  void write_back();
  /// @throws error if Python has modified a copy that cannot be written back
  void check_arena_copies();
  [[noreturn]] void refuse_change(const std::string& label) const;

  access mode_;
  c10::Device device_;
  protocol_wire::call_method request_;
  std::map<std::string, binding> bindings_;
  std::vector<offered_operation> operations_;
  size_t operations_done_ = 0;
  std::vector<arena_copy> arena_copies_;
  std::vector<sent_message> log_;
  shared_file* arena_ = nullptr;
  /// The offset of the arena's unused part.
  size_t free_ = 0;
};

} // namespace caps
