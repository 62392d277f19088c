#include "runtime/bridge/method_call.hpp"

#include "models/io/safetensors_header.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace caps {

namespace {

nlohmann::json describe_copy(const at::Tensor& x, size_t offset) {
  return {dtype_name(x.scalar_type()), x.sizes().vec(), offset};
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

std::optional<at::ScalarType> parse_dtype(const nlohmann::json& name) {
  if (name.is_null())
    return std::nullopt;
  for (auto x : {at::kFloat, at::kDouble, at::kHalf, at::kBFloat16, at::kLong,
                 at::kInt, at::kShort, at::kChar, at::kByte, at::kBool})
    if (dtype_name(x) == name.get_ref<const std::string&>())
      return x;
  throw error(
    fmt::format("unknown dtype {} from a Python worker", name.dump()));
}

// -- setup --------------------------------------------------------------------

void method_call::add_argument(std::string_view kind, nlohmann::json fields) {
  arguments_.push_back(nlohmann::json::array({kind, std::move(fields)}));
}

void method_call::bind(std::string label, getter get, setter set,
                       bool takes_any_shape) {
  bindings_[std::move(label)]
    = {std::move(get), std::move(set), takes_any_shape};
}

nlohmann::json method_call::bind(const std::string& label, state_table& state) {
  auto names = nlohmann::json::array();
  for (const auto& entry : state.entries()) {
    const auto& name = entry.field.name;
    bind(
      field_label(label, name), [&state, &name] { return state[name]; },
      [&state, &name](const at::Tensor& x) { state.set(name, x); },
      entry.field.start == initial::empty);
    names.push_back(name);
  }
  return names;
}

nlohmann::json method_call::bind(const std::string& label,
                                 const named_values& message) {
  auto names = nlohmann::json::array();
  for (const auto& field : message.fields()) {
    bind(field_label(label, field.name),
         [&message, name = field.name] { return message[name]; });
    names.push_back(field.name);
  }
  return names;
}

void method_call::define_query(std::string name, function f) {
  functions_[std::move(name)] = std::move(f);
}

void method_call::define(std::string name, function f) {
  if (mode_ == access::read_write)
    define_query(std::move(name), std::move(f));
}

// -- requests -----------------------------------------------------------------

void method_call::log_call(nlohmann::json request,
                           const std::vector<std::string>& first_reads) {
  log_.emplace_back();
  request["method"] = method_;
  request["arguments"] = std::move(arguments_);
  auto& lent = request["lent"] = nlohmann::json::object();
  for (const auto& label : first_reads)
    if (bindings_.contains(label) && bindings_.at(label).get().defined())
      lent[label] = lend(label);
  request["free"] = free_;
  log_.back().content.fields = std::move(request);
}

named_values method_call::run(worker_channel& channel, shared_arena& arena,
                              const nlohmann::json& request,
                              std::chrono::nanoseconds timeout,
                              std::vector<std::string>& first_reads) {
  using clock = std::chrono::steady_clock;
  arena_ = &arena;
  if (log_.empty())
    log_call(request, first_reads);
  size_t sent = 0;
  auto send_next = [&](const char* kind) {
    const auto& next = log_[sent++];
    for (const auto& [offset, host] : next.tensors)
      if (auto size = host.nbytes(); size > 0)
        std::memcpy(arena.at(offset, size), host.data_ptr(), size);
    return channel.call(kind, next.content, timeout).fields;
  };
  auto reply = send_next("call");
  for (clock::duration spent{0};
       sent < log_.size() || reply.at("request") != "return";) {
    auto start = clock::now();
    auto hash = std::hash<nlohmann::json>{}(reply);
    if (sent == log_.size()) {
      log_.push_back({hash});
      log_.back().content.fields = answer(reply);
    } else if (log_[sent].request_hash != hash) {
      throw worker_lost_error(
        "its Python worker ended, and the method behaves differently in a new "
        "one; make it depend only on its arguments and on seeded generators");
    }
    reply = send_next("answer");
    // Ends a loop that keeps making requests. The cap on each term excludes the
    // time for which this process is suspended.
    spent += std::min<clock::duration>(clock::now() - start,
                                       std::chrono::seconds{1});
    if (timeout.count() > 0 && spent > timeout)
      channel.fail_with_timeout();
  }
  reply.at("first_reads").get_to(first_reads);
  write_back();
  check_loans();
  return unpack(reply.at("values"));
}

/// Python raises an error at the line that made the request.
nlohmann::json method_call::answer(const nlohmann::json& request) {
  nlohmann::json reply;
  try {
    reply = execute(request);
  } catch (const c10::Error& e) {
    reply["error"] = e.what_without_backtrace();
  } catch (const std::exception& e) {
    reply["error"] = e.what();
  }
  reply["free"] = free_;
  return reply;
}

nlohmann::json method_call::execute(const nlohmann::json& request) {
  const auto& name = request.at("request").get_ref<const std::string&>();
  nlohmann::json reply;
  if (name == "get") {
    reply["tensor"] = lend(request.at("label"));
    return reply;
  }
  write_back();
  auto values = unpack(request.at("values"));
  result outcome;
  if (name == "set")
    assign(values.fields().at(0).name, values.fields().at(0).value);
  else if (auto f = functions_.find(name); f != functions_.end())
    outcome = f->second(request, values);
  else
    throw error(fmt::format("{} is not available in {}, which must not change "
                            "the node",
                            name, method_));
  if (outcome.tensor.defined())
    reply["tensor"] = describe_copy(outcome.tensor,
                                    attach(outcome.tensor.cpu().contiguous()));
  else
    reply["value"] = std::move(outcome.value);
  return reply;
}

void method_call::assign(const std::string& label, const at::Tensor& value) {
  if (!is_writable(label))
    refuse_change(label);
  const auto& target = bindings_.at(label);
  if (!target.takes_any_shape)
    require_like(value, available(target.get(), label), label);
  target.set(value);
}

// -- tensors ------------------------------------------------------------------

nlohmann::json method_call::lend(const std::string& label) {
  for (const auto& x : loans_)
    if (x.label == label && is_current(x))
      return describe_copy(x.host, x.offset);
  auto value = available(bindings_.at(label).get(), label);
  auto host = value.cpu().contiguous();
  loans_.push_back({label, value, host, attach(host)});
  return describe_copy(host, loans_.back().offset);
}

size_t method_call::attach(const at::Tensor& host) {
  constexpr size_t alignment = 64;
  auto size = host.nbytes();
  log_.back().tensors.emplace_back(free_, host);
  return std::exchange(free_, free_ + (size / alignment + 1) * alignment);
}

at::Tensor method_call::copy_from_arena(at::ScalarType type,
                                        at::IntArrayRef shape, size_t offset) {
  auto host = at::empty(shape, at::dtype(type));
  if (auto size = host.nbytes(); size > 0)
    std::memcpy(host.data_ptr(), arena_->at(offset, size), size);
  return shape.empty() ? host : host.to(device_);
}

/// A value that Python only passes back needs no copy.
named_values method_call::unpack(const nlohmann::json& values) {
  named_values unpacked;
  for (const auto& value : values) {
    auto type = parse_dtype(value.at(1)).value();
    auto shape = value.at(2).get<std::vector<int64_t>>();
    auto offset = value.at(3).get<size_t>();
    auto lent = std::ranges::find(loans_, offset, &loan::offset);
    auto is_lent = lent != loans_.end() && lent->host.scalar_type() == type
                   && lent->host.sizes() == shape;
    unpacked.set(
      {value.at(0).get<std::string>(),
       is_lent ? lent->original : copy_from_arena(type, shape, offset)});
  }
  return unpacked;
}

// -- changes in place ---------------------------------------------------------

bool method_call::is_current(const loan& x) const {
  // The loan shares the tensor, so the node never updates it in place.
  return bindings_.at(x.label).get().is_same(x.original);
}

bool method_call::is_writable(const std::string& label) const {
  return mode_ == access::read_write && bindings_.at(label).set != nullptr;
}

bool method_call::was_modified(const loan& x) {
  auto size = x.host.nbytes();
  return size > 0
         && std::memcmp(arena_->at(x.offset, size), x.host.data_ptr(), size)
              != 0;
}

void method_call::write_back() {
  for (auto& x : loans_) {
    if (!is_writable(x.label) || !is_current(x) || !was_modified(x))
      continue;
    assign(x.label,
           copy_from_arena(x.host.scalar_type(), x.host.sizes(), x.offset));
    x.original = bindings_.at(x.label).get();
    x.host = x.original.cpu();
  }
}

void method_call::check_loans() {
  for (const auto& x : loans_) {
    auto is_written_back = is_writable(x.label) && is_current(x);
    if (is_written_back || !was_modified(x))
      continue;
    if (!is_writable(x.label))
      refuse_change(x.label);
    throw error(fmt::format(
      "an earlier value of {0} was modified in place after {0} had been "
      "replaced, which does not change the node; read {0} again, or compute a "
      "new tensor",
      x.label));
  }
}

void method_call::refuse_change(const std::string& label) const {
  throw error(fmt::format(
    "{} is read-only{}; compute a new tensor (a + b, not a += b or a.add_(b))",
    label,
    bindings_.at(label).set != nullptr
      ? fmt::format(" in {}, which must not change the node", method_)
      : ""));
}

} // namespace caps
