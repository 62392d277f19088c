// Calls one method of a Python protocol, and serves the requests with which
// that method reads the node's tensors and starts operations. The method runs
// in a Python subprocess (the executor), and gets copies of tensors through
// shared memory (the arena).

#include "runtime/bridge/protocols/method_call.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace caps {

namespace {

protocol_wire::place describe_copy(const at::Tensor& host, size_t offset) {
  return {host.scalar_type(), host.sizes().vec(), offset};
}

std::string field_label(std::string_view table, std::string_view name) {
  return fmt::format("{}['{}']", table, name);
}

at::Tensor available(at::Tensor value, const std::string& label) {
  if (!value.defined())
    throw error(
      fmt::format("{} is not available: a pending computation overwrites it, "
                  "or a view has removed it; use it earlier",
                  label));
  return value;
}

} // namespace

// -- setup --------------------------------------------------------------------

void method_call::bind(std::string label, getter get, setter set,
                       bool takes_any_shape) {
  bindings_[std::move(label)]
    = {std::move(get), std::move(set), takes_any_shape};
}

std::vector<std::string> method_call::bind(const std::string& label,
                                           state_table& state) {
  std::vector<std::string> names;
  for (const auto& entry : state.entries()) {
    const auto& name = entry.field.name;
    bind(
      field_label(label, name), [&state, &name] { return state[name]; },
      [&state, &name](const at::Tensor& next) { state.set(name, next); },
      entry.field.start == initial::empty);
    names.push_back(name);
  }
  return names;
}

std::vector<std::string> method_call::bind(const std::string& label,
                                           const named_values& message) {
  std::vector<std::string> names;
  for (const auto& field : message.fields()) {
    bind(field_label(label, field.name), [&message, name = field.name] {
      const auto* value = message.find(name); // `set_message` may remove it
      return value != nullptr ? *value : at::Tensor{};
    });
    names.push_back(field.name);
  }
  return names;
}

void method_call::prepare(std::string options, uint64_t seed, bool returns) {
  request_.options = std::move(options);
  request_.seed = seed;
  request_.returns = returns;
}

// -- requests -----------------------------------------------------------------

named_values method_call::run(executor_channel& channel, shared_file& arena,
                              std::chrono::nanoseconds timeout,
                              read_labels& reads) {
  using clock = std::chrono::steady_clock;
  arena_ = &arena;
  // The first entry of the log is the call itself. A retry already has it.
  if (log_.empty()) {
    log_.emplace_back();
    request_.prefetched = prefetch_values(reads);
    request_.free = free_;
  }
  size_t sent = 0;
  // Each message of the log carries tensors, which must be in the arena before
  // the executor gets the message.
  auto send_next = [&](const auto& record) {
    for (const auto& [offset, host] : log_[sent++].tensors)
      if (auto size = host.nbytes(); size > 0)
        std::memcpy(arena.at(offset, size), host.data_ptr(), size);
    channel.post(record, timeout);
    return channel.next_message();
  };
  // Answer requests until the method returns. A new request is executed and
  // logged. In a retry, a request that is already in the log gets the logged
  // answer, provided that the method has asked the same as before.
  auto reply = send_next(request_);
  for (clock::duration spent{0};
       sent < log_.size() || !reply.holds<protocol_wire::returned>();) {
    auto start = clock::now();
    auto hash = std::hash<std::string_view>{}(reply.bytes());
    if (sent == log_.size()) {
      log_.push_back({hash});
      log_.back().answer = answer(reply, reads);
    } else if (log_[sent].request_hash != hash) {
      throw executor_lost_error(
        "its Python executor ended, and the method behaves differently in a "
        "new one; make it depend only on its arguments and on seeded "
        "generators");
    }
    reply = send_next(log_[sent].answer);
    // The channel's timeout applies to one message, and would not stop a method
    // that makes requests forever. Each request counts for at most a second, so
    // that a suspension of this process does not use up the limit.
    spent += std::min<clock::duration>(clock::now() - start,
                                       std::chrono::seconds{1});
    if (timeout.count() > 0 && spent > timeout)
      channel.fail_with_timeout();
  }
  // The method has returned. Apply its last changes in place, and reject those
  // that cannot be applied.
  auto result = reply.as<protocol_wire::returned>();
  reads = std::move(result.reads);
  write_back();
  check_arena_copies();
  return values(result.values);
}

protocol_wire::answer method_call::answer(const wire_reader& request,
                                          const read_labels& reads) {
  protocol_wire::answer result;
  // An error becomes a refusal, which Python raises at the user's source line.
  try {
    if (request.holds<protocol_wire::get_value>()) {
      auto wanted = request.as<protocol_wire::get_value>();
      free_ = wanted.free;
      result.outcome = share_value(wanted.label);
    } else {
      ++operations_done_;
      result.outcome = execute(request);
      if (device_.is_cpu()) // elsewhere, a wrong guess costs a transfer
        result.prefetched = prefetch_values(reads);
    }
  } catch (const c10::Error& e) {
    result.outcome = protocol_wire::refusal{e.what_without_backtrace()};
  } catch (const std::exception& e) {
    result.outcome = protocol_wire::refusal{e.what()};
  }
  result.free = free_;
  return result;
}

method_call::outcome method_call::execute(const wire_reader& request) {
  // The operation must see what Python has modified in place so far.
  write_back();
  if (request.holds<protocol_wire::set_value>()) {
    auto [label, value] = request.as<protocol_wire::set_value>();
    assign(label, tensor(value));
    return {};
  }
  // Search from the end, because a later definition replaces an earlier one.
  auto latest = std::ranges::find(operations_.rbegin(), operations_.rend(),
                                  request.name(), &offered_operation::name);
  if (latest == operations_.rend())
    throw error(fmt::format("{} is not available in {}, which must not change "
                            "the node",
                            request.name(), method()));
  return latest->perform(*this, request);
}

void method_call::assign(const std::string& label, const at::Tensor& value) {
  if (!is_writable(label))
    refuse_change(label);
  const auto& target = bindings_.at(label);
  // A number may replace a number of another type.
  if (!target.takes_any_shape)
    if (auto current = available(target.get(), label);
        value.dim() > 0 || current.dim() > 0)
      require_like(value, current, label);
  target.set(value);
}

// -- tensors ------------------------------------------------------------------

std::map<std::string, protocol_wire::place>
method_call::prefetch_values(const read_labels& reads) {
  std::map<std::string, protocol_wire::place> result;
  if (operations_done_ >= reads.size())
    return result;
  for (const auto& label : reads[operations_done_]) {
    try {
      if (bindings_.contains(label) && bindings_.at(label).get().defined())
        result[label] = share_value(label);
    } catch (const error&) {
      // A withheld value is an error only if the method asks for it.
    }
  }
  return result;
}

protocol_wire::place method_call::share_value(const std::string& label) {
  for (const auto& copy : arena_copies_)
    if (copy.label == label && is_current(copy))
      return describe_copy(copy.host, copy.offset);
  auto value = available(bindings_.at(label).get(), label);
  auto host = value.cpu().contiguous();
  arena_copies_.push_back({label, value, host, free_});
  return attach(host);
}

protocol_wire::place method_call::attach(const at::Tensor& host) {
  constexpr size_t alignment = 64;
  auto size = host.nbytes();
  log_.back().tensors.emplace_back(free_, host);
  // Even an empty tensor takes space, because `tensor` identifies a copy by its
  // offset.
  return describe_copy(
    host, std::exchange(free_, free_ + (size / alignment + 1) * alignment));
}

at::Tensor method_call::copy_from_arena(at::ScalarType type,
                                        at::IntArrayRef shape, size_t offset) {
  auto host = at::empty(shape, at::dtype(type));
  if (auto size = host.nbytes(); size > 0)
    std::memcpy(host.data_ptr(), arena_->at(offset, size), size);
  return shape.empty() ? host : host.to(device_);
}

/// If Python only passes back a value that it has received, this returns the
/// original, which needs no copy.
at::Tensor method_call::tensor(const protocol_wire::place& source) {
  const auto& [type, shape, offset] = source;
  auto known_copy
    = std::ranges::find(arena_copies_, offset, &arena_copy::offset);
  auto is_known_copy = known_copy != arena_copies_.end()
                       && known_copy->host.scalar_type() == type
                       && known_copy->host.sizes() == shape;
  return is_known_copy ? known_copy->original
                       : copy_from_arena(type, shape, offset);
}

std::vector<at::Tensor>
method_call::tensors(const std::vector<protocol_wire::place>& sources) {
  std::vector<at::Tensor> result;
  for (const auto& source : sources)
    result.push_back(tensor(source));
  return result;
}

named_values
method_call::values(const std::vector<protocol_wire::named_place>& sources) {
  named_values result;
  for (const auto& [name, source] : sources)
    result.set({name, tensor(source)});
  return result;
}

// -- changes in place ---------------------------------------------------------

bool method_call::is_current(const arena_copy& copy) const {
  // `original` holds a reference to the tensor, so the node replaces the tensor
  // instead of updating it in place. Comparing identities is thus enough.
  return bindings_.at(copy.label).get().is_same(copy.original);
}

bool method_call::is_writable(const std::string& label) const {
  return mode_ == access::read_write && bindings_.at(label).set != nullptr;
}

bool method_call::was_modified(const arena_copy& copy) {
  auto size = copy.host.nbytes();
  return size > 0
         && std::memcmp(arena_->at(copy.offset, size), copy.host.data_ptr(),
                        size)
              != 0;
}

void method_call::write_back() {
  for (auto& copy : arena_copies_) {
    if (!is_writable(copy.label) || !is_current(copy) || !was_modified(copy))
      continue;
    assign(copy.label, copy_from_arena(copy.host.scalar_type(),
                                       copy.host.sizes(), copy.offset));
    // The copy now matches the node's new value, so track that value from here
    // on.
    copy.original = bindings_.at(copy.label).get();
    copy.host = copy.original.cpu();
  }
}

void method_call::check_arena_copies() {
  for (const auto& copy : arena_copies_) {
    auto is_written_back = is_writable(copy.label) && is_current(copy);
    if (is_written_back || !was_modified(copy))
      continue;
    if (!is_writable(copy.label))
      refuse_change(copy.label);
    throw error(fmt::format(
      "an earlier value of {0} was modified in place after {0} had been "
      "replaced, which does not change the node; read {0} again, or compute a "
      "new tensor",
      copy.label));
  }
}

void method_call::refuse_change(const std::string& label) const {
  throw error(fmt::format(
    "{} is read-only{}; compute a new tensor (a + b, not a += b or a.add_(b))",
    label,
    bindings_.at(label).set != nullptr
      ? fmt::format(" in {}, which must not change the node", method())
      : ""));
}

} // namespace caps
