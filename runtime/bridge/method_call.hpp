#pragma once

#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "runtime/bridge/executor_channel.hpp"
#include "runtime/bridge/protocol_wire.hpp"
#include "runtime/bridge/shared_arena.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace caps {

/// One call of a Python protocol's method. It serves the method's requests for
/// the values and functions of its node; the other end is `NodeLink` in
/// _executor/protocols/node_link.py.
///
/// Python gets a copy of a value when it first reads it, so it cannot corrupt a
/// tensor that other nodes share. A change of that copy is assigned to the node
/// before the next function runs, or is an error if the value is read-only.
///
/// A method changes its node while it runs, so a call that has lost its
/// executor cannot simply start over. The call therefore logs what it sends. A
/// new executor receives the logged answers, and the node is involved again
/// only from the first new request.
class method_call {
public:
  enum class access : uint8_t { read_only, read_write };

  using argument = decltype(protocol_wire::call_method::arguments)::value_type;
  /// See `protocol_wire::returned::reads`.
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

  /// Offers a value, which is read-only without `set`.
  /// @param label its Python expression, which errors quote
  /// @param takes_any_shape whether a new value may differ in dtype and shape
  void bind(std::string label, getter get, setter set = {},
            bool takes_any_shape = false);

  /// Offer each field as `label['name']`, and return the names. The argument
  /// must outlive the call.
  std::vector<std::string> bind(const std::string& label, state_table& state);
  std::vector<std::string> bind(const std::string& label,
                                const named_values& message);

  /// Offers an operation that leaves the node unchanged, in place of an earlier
  /// definition. `perform` takes its record. It returns its `result` or the
  /// only field of that, a tensor for a `place`, or nothing.
  template <class Operation, class Function>
  void define_query(Function perform) {
    operations_.push_back(
      {record_name<Operation>(),
       [perform](method_call& call, const wire_reader& encoded) {
         return call.outcome_of(perform, encoded.as<Operation>());
       }});
  }

  /// Offers any operation, unless the call is read-only.
  template <class Operation, class Function>
  void define(Function perform) {
    if (mode_ == access::read_write)
      define_query<Operation>(std::move(perform));
  }

  /// Return arguments of the current operation, which outlive the call.
  at::Tensor tensor(const protocol_wire::place& source);
  std::vector<at::Tensor>
  tensors(const std::vector<protocol_wire::place>& sources);
  named_values values(const std::vector<protocol_wire::named_place>& sources);

  /// Sets these fields of `protocol_wire::call_method`.
  void prepare(std::string options, uint64_t seed, bool returns);

  /// Calls the method, and returns its result.
  /// Throws like `executor_channel::call`, or `error` for a refused change.
  /// After `executor_exit_error`, it may be called again with a new executor.
  /// @param reads those of the method's previous call, and then of this one.
  ///   Sending their values unasked saves round trips.
  named_values run(executor_channel& channel, shared_arena& arena,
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
  /// Shares what the previous call has read after as many operations.
  std::map<std::string, protocol_wire::place>
  prefetch_values(const read_labels& reads);
  protocol_wire::place share_value(const std::string& label);
  /// Adds a tensor to the last message of the log.
  protocol_wire::place attach(const at::Tensor& host);
  at::Tensor copy_from_arena(at::ScalarType type, at::IntArrayRef shape,
                             size_t offset);
  void assign(const std::string& label, const at::Tensor& value);

  /// Whether the node still holds the value.
  bool is_current(const arena_copy& x) const;
  bool is_writable(const std::string& label) const;
  bool was_modified(const arena_copy& x);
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
  shared_arena* arena_ = nullptr;
  /// The offset of the arena's unused part.
  size_t free_ = 0;
};

} // namespace caps
