// Computes the sizes that messages would have if the nodes trained the large
// target model instead of the small proxy model. A run with [target] uses them
// for its traffic counters and its simulated network.
//
// A field's growth is its number of elements for the target, divided by that
// for the proxy. A `part` is the whole model or one server's slice, with its
// layout in both models. An archive is a node's state as a safetensors file.

#include "actors/node/messaging/message_projection.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/errors.hpp"
#include "messages/payload_chunks.hpp"
#include "models/compression/external_compressor.hpp"
#include "models/compression/packed_ranges.hpp"
#include "models/compression/powersgd.hpp"
#include "models/io/state_archive.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <utility>

#include <fnmatch.h>

namespace caps {

namespace {

size_t bytes_in_payloads(const std::vector<tensor_payload>& tensors) {
  size_t result = 0;
  for (const auto& tensor : tensors)
    result += tensor.size_bytes();
  return result;
}

/// Adds tensors that together have `projected` bytes.
void add_projected(payload_sizes& sizes,
                   const std::vector<tensor_payload>& tensors,
                   double projected) {
  constexpr double bytes_max = 1e16; // sums of sizes must not overflow
  auto actual = bytes_in_payloads(tensors);
  if (actual == 0)
    return;
  if (projected > bytes_max)
    throw input_error(fmt::format(
      "target: a field would have {:.3g} bytes; check field_sizes", projected));
  sizes.actual += actual;
  sizes.projected += static_cast<size_t>(std::llround(projected));
  for (const auto& tensor : tensors)
    sizes.factors[tensor.storage().get()]
      = projected / static_cast<double>(actual);
}

bool declares_field(const field_size& size, const std::string& name) {
  return size.name == name
         || ::fnmatch(size.name.c_str(), name.c_str(), 0) == 0;
}

/// Returns the growth that `size` declares. The result is not finite if the
/// declaration gives the field no elements for the proxy model.
double growth_between(const field_size& size,
                      const message_projection::part& model) {
  if (!size.elements)
    return no_growth;
  auto proxy = size.elements(model.proxy);
  auto target = size.elements(model.target);
  if (proxy < 0 || target < 0)
    throw input_error(
      fmt::format("target: field_sizes gives '{}' a negative size", size.name));
  return static_cast<double>(target) / static_cast<double>(proxy);
}

/// Returns `growth` for a field that has elements.
/// @throws input_error if the declaration says that it has none
double checked_growth(const field_size& size, double growth) {
  if (!std::isfinite(growth))
    throw input_error(
      fmt::format("target: field_sizes gives '{}' no elements for the proxy, "
                  "but it has some; correct the function",
                  size.name));
  return growth;
}

[[noreturn]] void refuse_unknown_size(std::string_view what,
                                      std::span<const int64_t> shape,
                                      std::string_view key) {
  throw input_error(fmt::format(
    "target: cannot tell how {0}, of shape [{1}], grows with the model; add "
    "field_sizes = {{\"{2}\": \"fixed\"}} to its class, or \"proportional\" or "
    "a function of the shapes (in C++, return field_size::fixed(\"{2}\") from "
    "field_sizes())",
    what, fmt::join(shape, ", "), key));
}

/// Removes the scalars with `growth_prefix`, and returns them by field.
std::map<std::string, double> take_given_growths(message_body& body) {
  std::map<std::string, double> result;
  std::erase_if(body.scalars, [&](const auto& scalar) {
    if (!scalar.name.starts_with(growth_prefix))
      return false;
    result[scalar.name.substr(growth_prefix.size())] = scalar.value;
    return true;
  });
  return result;
}

/// Whether there is a field with the name of each parameter.
bool has_all_parameters(const message_body& body,
                        const parameter_layout& layout) {
  return std::ranges::all_of(layout.entries(), [&](const auto& entry) {
    return std::ranges::any_of(body.tensors, [&](const auto& field) {
      return field.name == entry.name;
    });
  });
}

/// Returns the name by which `field_size` knows a tensor in an archive of
/// a `state_transfer` or a `ring_replica`.
std::string path_of_archived(const std::string& name) {
  auto unscoped = name.substr(name.find('.') + 1);
  if (name.starts_with("optimizer."))
    return "node/" + name;
  if (name.starts_with("@model."))
    return "node/" + unscoped;
  return "state/" + (name.starts_with("protocol.") ? unscoped : name);
}

/// Returns the field's name if an archived tensor is one of `named_values`,
/// such as a kept or gathered value. Otherwise empty.
std::string field_of_archived(const std::string& name) {
  constexpr std::string_view scope = ".fields.";
  auto start = name.find(scope);
  return start != name.npos ? name.substr(start + scope.size()) : "";
}

/// Returns the growth of the list of ranges that a vector transmits. Only the
/// gaps between them multiply: a single range stays one, however long it is.
double growth_of_ranges(const compressed_payload& vector, double growth) {
  if (vector.indices.empty())
    return growth;
  auto ranges = static_cast<double>(
    unpack_ranges(to_tensor(vector.indices), vector.numel).size());
  return (1 + (ranges - 1) * growth) / ranges;
}

/// One part of the result of an external compressor.
struct packed_part {
  std::string name;
  std::vector<int64_t> shape;
  int64_t numel = 1;
  size_t bytes = 0;
  /// Unset unless it is a dtype that parameters can have.
  std::optional<element_type> type;
};

/// Reads the format of caps_runtime/_executor/protocols/compression.py.
std::vector<packed_part> list_packed_parts(const tensor_payload& packed) {
  // Bytes per element, by dtype index. The first two are float64 and float32.
  constexpr std::array<int64_t, 10> widths{8, 4, 2, 2, 8, 4, 2, 1, 1, 1};
  auto rest = bytes_in(std::vector{packed}).front();
  auto take = [&](size_t count) {
    auto taken = rest.substr(0, count);
    rest = rest.substr(count); // throws if the bytes end early
    return taken;
  };
  std::vector<packed_part> result;
  while (!rest.empty()) {
    auto& next = result.emplace_back();
    // Each part has three header bytes (name length, dtype index and number of
    // dimensions), followed by its extents, its name and its data.
    auto header = take(3);
    auto dtype = static_cast<uint8_t>(header[1]);
    for (auto dimensions = header[2]; dimensions > 0; --dimensions) {
      uint32_t extent = 0;
      std::memcpy(&extent, take(sizeof extent).data(), sizeof extent);
      next.shape.push_back(extent);
      next.numel *= extent;
    }
    if (dtype < 2)
      next.type = dtype == 0 ? element_type::float64 : element_type::float32;
    next.name = take(static_cast<uint8_t>(header[0]));
    next.bytes
      = take(static_cast<size_t>(next.numel * widths.at(dtype))).size();
  }
  return result;
}

} // namespace

double message_projection::part::scale() const {
  // If the nodes share no parameters, as in FedMD, nothing grows with them.
  if (proxy.numel() == 0)
    return 1;
  return static_cast<double>(target.numel())
         / static_cast<double>(proxy.numel());
}

message_projection::message_projection(const parameter_layout& proxy,
                                       element_type proxy_type,
                                       const target_model& target,
                                       const std::map<node_id, part>& by_server,
                                       std::vector<field_size> sizes)
  : sizes_(std::move(sizes)), is_used_(sizes_.size()), proxy_type_(proxy_type),
    element_bytes_(target.element_bytes) {
  for (const auto& size : sizes_)
    if (size.elements && size.needs_shapes && !target.has_shapes)
      throw input_error(fmt::format(
        "target: the size of the field '{}' depends on the shapes; set "
        "target.config, python or shapes instead of parameters",
        size.name));
  whole_ = with_growths({proxy, target.layout});
  for (const auto& [server, slice] : by_server)
    slices_[server] = with_growths(slice);
}

payload_sizes message_projection::project(node_id from, node_id to,
                                          protocol_message& message) const {
  const auto& model = part_between(from, to);
  payload_sizes result;
  if (message.kind == replica_message_kind) {
    std::vector<tensor_payload> archive;
    for (const auto& piece : message.body.tensors)
      archive.push_back(piece.value);
    add_projected(
      result, archive,
      archive_bytes(archive, take_given_growths(message.body), model));
    return result;
  }
  auto growths = take_growths(message, model);
  for (const auto& [name, tensor] : message.body.tensors)
    add_projected(result, {tensor}, tensor_bytes(tensor, growths[name]));
  for (const auto& [name, vector] : message.body.compressed)
    add_projected(result, {vector.values, vector.indices, vector.scales},
                  compressed_bytes(vector, growths[name], model));
  return result;
}

payload_sizes
message_projection::project(node_id from, node_id to,
                            const state_transfer& transfer) const {
  const auto& model = part_between(from, to);
  payload_sizes result;
  add_projected(result, {transfer.weights},
                tensor_bytes(transfer.weights, model.scale()));
  add_projected(result, transfer.rest, archive_bytes(transfer.rest, {}, model));
  return result;
}

double message_projection::relative_share(node_id node) const {
  return part_between(node, node).scale() / whole_.scale();
}

std::vector<std::string> message_projection::unused_entries() const {
  std::vector<std::string> result;
  for (size_t i = 0; i < sizes_.size(); ++i)
    if (const auto& size = sizes_[i];
        !is_used_[i] && !size.is_optional
        && (has_projected_state_ || !size.name.starts_with("state/")))
      result.push_back(size.name);
  std::lock_guard lock{compressor_entries_mutex_};
  for (const auto& [name, is_used] : is_compressor_entry_used_)
    if (!is_used)
      result.push_back(name);
  return result;
}

// -- growth -------------------------------------------------------------------

double message_projection::growth_of_average(const std::string& handler,
                                             int64_t numel) const {
  if (numel == 0)
    return no_growth;
  auto path = "average/" + handler;
  if (auto growth = declared_growth(path, {}, whole_))
    return *growth;
  if (numel != whole_.proxy.numel())
    refuse_unknown_size("a vector that the protocol averages", {&numel, 1},
                        path);
  return whole_.scale();
}

message_projection::sized_part
message_projection::with_growths(const part& model) const {
  sized_part result{model};
  for (const auto& size : sizes_)
    result.growths.push_back(growth_between(size, model));
  return result;
}

const message_projection::sized_part&
message_projection::part_between(node_id from, node_id to) const {
  for (auto node : {from, to})
    if (auto slice = slices_.find(node); slice != slices_.end())
      return slice->second;
  return whole_;
}

std::optional<double>
message_projection::declared_growth(const std::string& path,
                                    const std::string& name,
                                    const sized_part& model) const {
  for (size_t i = 0; i < sizes_.size(); ++i) {
    const auto& size = sizes_[i];
    auto has_kind = size.name.contains('/');
    if ((has_kind && declares_field(size, path))
        || (!name.empty() && declares_field(size, name))) {
      is_used_[i] = true;
      return checked_growth(size, model.growths[i]);
    }
  }
  return std::nullopt;
}

std::optional<double> message_projection::evident_growth(
  const std::string& name, std::span<const int64_t> shape, const part& model,
  bool is_among_all_parameters) const {
  // A flat parameter vector, or a stack of them, grows like the model.
  for (const auto* candidate : std::array<const part*, 2>{&model, &whole_})
    if (std::ranges::count(shape, candidate->proxy.numel()) == 1)
      return candidate->scale();
  // A single parameter must match by name too. The shape alone is no evidence:
  // counts per class look like a bias.
  const auto& own = model.proxy.entries();
  const auto& theirs = model.target.entries();
  auto rank = [](const auto& entry) { return entry.shape.size(); };
  for (size_t i = 0; i < own.size(); ++i) {
    if (own[i].name != name || !std::ranges::equal(own[i].shape, shape))
      continue;
    // If both models have the same structure, use the corresponding tensor.
    // Otherwise only the total over all parameters is known.
    if (std::ranges::equal(own, theirs, {}, rank, rank))
      return static_cast<double>(theirs[i].numel)
             / static_cast<double>(own[i].numel);
    if (is_among_all_parameters)
      return model.scale();
  }
  return std::nullopt;
}

std::map<std::string, double>
message_projection::take_growths(protocol_message& message,
                                 const sized_part& model) const {
  // A growth attached to the message comes first, then the protocol's
  // declaration, and last a guess from the shape.
  auto result = take_given_growths(message.body);
  auto is_whole = has_all_parameters(message.body, model.proxy);
  auto add = [&](const std::string& name, std::span<const int64_t> shape,
                 int64_t numel) {
    if (numel == 0 || result.contains(name))
      return;
    auto growth = declared_growth(message.kind + '/' + name, name, model);
    if (!growth)
      growth = evident_growth(name, shape, model, is_whole);
    if (!growth)
      refuse_unknown_size(
        fmt::format("the field '{}' of the protocol's message '{}'", name,
                    message.kind),
        shape, name);
    result[name] = *growth;
  };
  for (const auto& [name, tensor] : message.body.tensors)
    add(name, tensor.shape(), static_cast<int64_t>(tensor.numel()));
  for (const auto& [name, vector] : message.body.compressed)
    add(name, {&vector.numel, 1}, vector.numel);
  return result;
}

// -- bytes --------------------------------------------------------------------

double message_projection::grown_bytes(size_t bytes, bool has_proxy_type,
                                       double growth) const {
  if (growth == no_growth)
    return static_cast<double>(bytes);
  if (has_proxy_type)
    bytes = bytes / bytes_of(proxy_type_) * static_cast<size_t>(element_bytes_);
  return static_cast<double>(bytes) * growth;
}

double message_projection::tensor_bytes(const tensor_payload& tensor,
                                        double growth) const {
  return grown_bytes(tensor.size_bytes(), tensor.type() == proxy_type_, growth);
}

double message_projection::compressed_bytes(const compressed_payload& vector,
                                            double growth,
                                            const part& model) const {
  if (growth == no_growth || vector.numel == 0)
    return static_cast<double>(
      bytes_in_payloads({vector.values, vector.indices, vector.scales}));
  auto numel = std::round(static_cast<double>(vector.numel) * growth);
  // Each block has a scale, of at least float32.
  auto quantized = [&](double bits) {
    auto type = vector.scales.type();
    auto width = grown_bytes(bytes_of(type), type == proxy_type_, 1);
    return std::ceil(numel * bits / 8)
           + std::max(4.0, width)
               * std::ceil(numel / static_cast<double>(vector.block));
  };
  switch (static_cast<compression_kind>(vector.kind)) {
    case compression_kind::quantize8:
      return quantized(8);
    case compression_kind::quantize4:
      return quantized(4);
    case compression_kind::sign:
      return quantized(1);
    case compression_kind::low_rank:
      if (vector.numel != model.proxy.numel())
        throw input_error("target: cannot project PowerSGD factors of a part "
                          "of the model; use another compressor");
      return static_cast<double>(
        powersgd_bytes(model.target, vector.block, element_bytes_));
    case compression_kind::external:
      return external_bytes(vector, std::max<int64_t>(1, std::llround(numel)));
    case compression_kind::parts:
      return tensor_bytes(vector.values, growth)
             + tensor_bytes(vector.indices, growth_of_ranges(vector, growth));
    default:
      // Indices are encoded as gaps, whose width depends only on the density.
      return tensor_bytes(vector.values, growth)
             + tensor_bytes(vector.indices, growth);
  }
}

double message_projection::external_bytes(const compressed_payload& vector,
                                          int64_t target_numel) const {
  part flat; // such a compressor sees only a vector
  flat.proxy.add("value", {vector.numel}, parameter_role::other);
  flat.target.add("value", {target_numel}, parameter_role::other);
  // For an external compressor, `seed` identifies the format.
  auto format = external_format_of(vector.seed);
  const auto& sizes = format.field_sizes;
  auto length = static_cast<int64_t>(vector.values.numel());
  packed_part all{"values", {length}, length, vector.values.size_bytes(), {}};
  auto parts
    = format.lists_parts ? list_packed_parts(vector.values) : std::vector{all};
  // Remember which entries match a part, for `unused_entries`.
  for (std::lock_guard lock{compressor_entries_mutex_};
       const auto& size : sizes)
    is_compressor_entry_used_[size.name]
      |= size.is_optional
         || std::ranges::any_of(parts, [&](const auto& packed) {
              return declares_field(size, packed.name);
            });
  // Start from the actual size and add each part's increase, so that headers
  // and scalars keep their size.
  auto result = static_cast<double>(vector.values.size_bytes());
  for (const auto& packed : parts) {
    if (packed.shape.empty() || packed.numel == 0)
      continue;
    auto size = std::ranges::find_if(sizes, [&](const field_size& candidate) {
      return declares_field(candidate, packed.name);
    });
    auto growth = flat.scale();
    if (size != sizes.end())
      growth = checked_growth(*size, growth_between(*size, flat));
    else if (packed.numel != vector.numel)
      refuse_unknown_size(
        fmt::format("the compressor's part '{}'", packed.name), packed.shape,
        packed.name);
    result += grown_bytes(packed.bytes, packed.type == proxy_type_, growth)
              - static_cast<double>(packed.bytes);
  }
  return result;
}

double
message_projection::archive_bytes(const std::vector<tensor_payload>& pieces,
                                  const std::map<std::string, double>& growths,
                                  const sized_part& model) const {
  if (pieces.empty())
    return 0;
  has_projected_state_ = true;
  auto result = static_cast<double>(bytes_in_payloads(pieces));
  auto state = from_safetensors(bytes_in(pieces), "the state of a node");
  for (const auto& [name, tensor] : state.tensors) {
    auto type = tensor.scalar_type();
    auto field = field_of_archived(name);
    auto path = path_of_archived(name);
    // Counters, texts, random streams and the structure of an optimizer keep
    // their size, unless a declaration names them exactly.
    auto is_bookkeeping = is_list_or_bytes(state, name, tensor)
                          && tensor.numel() != model.proxy.numel();
    if (tensor.dim() == 0 || tensor.numel() == 0
        || (is_bookkeeping
            && !std::ranges::contains(sizes_, path, &field_size::name)))
      continue;
    auto shape = tensor.sizes().vec();
    auto growth = growths.contains(name) ? growths.at(name)
                                         : declared_growth(path, field, model);
    if (!growth)
      growth = evident_growth(field, shape, model,
                              /*is_among_all_parameters=*/false);
    if (!growth)
      refuse_unknown_size("a value of the protocol that another node copies",
                          shape, field.empty() ? path : field);
    auto has_proxy_type
      = tensor.is_floating_point() && to_element_type(type) == proxy_type_;
    result += grown_bytes(tensor.nbytes(), has_proxy_type, *growth)
              - static_cast<double>(tensor.nbytes());
  }
  return result;
}

} // namespace caps
