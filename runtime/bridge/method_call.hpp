#pragma once

#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "runtime/bridge/shared_arena.hpp"
#include "runtime/bridge/worker_channel.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Converts a safetensors name such as "F32"; unset for null.
/// @throws error if it is unknown
std::optional<at::ScalarType> parse_dtype(const nlohmann::json& name);

/// One call of a Python protocol's method. It serves the method's requests for
/// the values and functions of its node; the other end is `NodeLink` in
/// _worker/protocols/node_link.py.
///
/// Python gets a copy of a value when it first reads it, so it cannot corrupt a
/// tensor that other nodes share. A change of that copy is assigned to the node
/// before the next function runs, or is an error if the value is read-only.
///
/// A method changes its node while it runs, so a call that has lost its worker
/// cannot simply start over. The call therefore logs what it sends. A new
/// worker receives the logged answers, and the node is involved again only from
/// the first new request.
class method_call {
public:
  enum class access : uint8_t { read_only, read_write };

  /// The result of a function: a tensor if defined, and otherwise JSON.
  struct result {
    at::Tensor tensor{};
    nlohmann::json value{};
  };

  /// Returns an undefined tensor if the value is not available.
  using getter = std::function<at::Tensor()>;
  using setter = std::function<void(const at::Tensor&)>;
  /// Receives the request's JSON fields and its tensors.
  using function
    = std::function<result(const nlohmann::json&, const named_values&)>;

  /// @param device where tensors from Python are moved
  method_call(std::string method, access mode, c10::Device device)
    : method_(std::move(method)), mode_(mode), device_(device) {}

  const std::string& method() const noexcept { return method_; }

  /// Appends an argument. See `_ARGUMENTS` in
  /// _worker/protocols/protocol_worker.py.
  void add_argument(std::string_view kind, nlohmann::json fields);

  /// Offers a value, which is read-only without `set`.
  /// @param label its Python expression, which errors quote
  /// @param takes_any_shape whether a new value may differ in dtype and shape
  void bind(std::string label, getter get, setter set = {},
            bool takes_any_shape = false);

  /// Offer each field as `label['name']`, and return the names. The argument
  /// must outlive the call.
  nlohmann::json bind(const std::string& label, state_table& state);
  nlohmann::json bind(const std::string& label, const named_values& message);

  /// Offers a function that leaves the node unchanged.
  void define_query(std::string name, function f);

  /// Offers a function, unless the call is read-only.
  void define(std::string name, function f);

  /// Sends `request` and the arguments, and returns the method's result.
  /// Throws like `worker_channel::call`, or `error` for a refused change.
  /// After `worker_exit_error`, it may be called again with a new worker.
  /// @param first_reads the labels that the method's previous call read before
  ///   it changed the node. Sending their values at once saves round trips.
  named_values run(worker_channel& channel, shared_arena& arena,
                   const nlohmann::json& request,
                   std::chrono::nanoseconds timeout,
                   std::vector<std::string>& first_reads);

private:
  struct binding {
    getter get;
    setter set;
    bool takes_any_shape = false;
  };

  /// A value that has a copy in the arena.
  struct loan {
    std::string label;
    at::Tensor original;
    /// `original` as a contiguous CPU tensor.
    at::Tensor host;
    size_t offset = 0;
  };

  /// The call itself, or the answer to one of the method's requests.
  struct sent_message {
    size_t request_hash = 0;
    worker_message content{};
    /// The contiguous CPU tensors that go with it, by offset in the arena.
    std::vector<std::pair<size_t, at::Tensor>> tensors{};
  };

  void log_call(nlohmann::json request,
                const std::vector<std::string>& first_reads);
  nlohmann::json answer(const nlohmann::json& request);
  nlohmann::json execute(const nlohmann::json& request);
  nlohmann::json lend(const std::string& label);
  /// Adds a tensor to the last message of the log, and returns its offset.
  size_t attach(const at::Tensor& host);
  at::Tensor copy_from_arena(at::ScalarType type, at::IntArrayRef shape,
                             size_t offset);
  named_values unpack(const nlohmann::json& values);
  void assign(const std::string& label, const at::Tensor& value);

  /// Whether the node still holds the value.
  bool is_current(const loan& x) const;
  bool is_writable(const std::string& label) const;
  bool was_modified(const loan& x);
  /// Assigns the copies that Python has modified in place.
  void write_back();
  /// @throws error if Python has modified a copy that cannot be written back
  void check_loans();
  [[noreturn]] void refuse_change(const std::string& label) const;

  std::string method_;
  access mode_;
  c10::Device device_;
  nlohmann::json arguments_ = nlohmann::json::array();
  std::map<std::string, binding> bindings_;
  std::map<std::string, function> functions_;
  std::vector<loan> loans_;
  std::vector<sent_message> log_;
  shared_arena* arena_ = nullptr;
  /// The offset of the arena's unused part.
  size_t free_ = 0;
};

} // namespace caps
