// The limits of a message between nodes. They bound the memory that another
// host can claim. Senders check them on both clocks, so a protocol that works
// in a simulation also works across processes. `vector_bytes` is an upper bound
// on the size of the model's flat parameter or buffer vector, and text is the
// serialized message without its tensors.

#include "messages/message_limits.hpp"

#include "messages/base/errors.hpp"
#include "messages/out_of_band_payloads.hpp"

#include <caf/binary_serializer.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace caps {

namespace {

constexpr size_t mebibyte = size_t{1} << 20;

/// Returns the limit on the serialized attachments of a message, not counting
/// their tensors.
size_t attached_text_bytes_max(size_t vector_bytes) {
  return vector_bytes + mebibyte;
}

/// Adds up the fields of one message, and throws if they exceed a limit.
class message_tally {
public:
  message_tally(std::string_view kind, size_t vector_bytes)
    : kind_(kind), vector_bytes_(vector_bytes) {
    check_name(kind);
  }

  template <class... Payloads>
  void add_field(std::string_view name, const Payloads&... payloads) {
    ++fields_;
    check_name(name);
    (add_payload(name, payloads), ...);
  }

  /// Adds values of plugin types. Each tensor in them counts as a field.
  void add_attachments(caf::actor_system& system,
                       std::vector<caf::message> attachments) {
    caf::binary_serializer::container_type text;
    std::vector<payload_segment> segments;
    out_of_band_payloads apart{segments};
    if (caf::binary_serializer sink{system, text}; sink(attachments))
      refuse("an attached value cannot be serialized");
    if (auto most = attached_text_bytes_max(vector_bytes_); text.size() > most)
      refuse(fmt::format("its attached values have {} bytes besides tensors, "
                         "but the limit is {}; send bulk data as tensors",
                         text.size(), most));
    fields_ += segments.size();
    for (const auto& segment : segments)
      bytes_ += segment.bytes;
  }

  /// @param remedy for too many bytes
  void check_totals(std::string_view remedy) const {
    if (fields_ > message_fields_max)
      refuse(fmt::format(
        "it has {} fields, but the limit is {}; concatenate small tensors",
        fields_, message_fields_max));
    if (auto most = message_payload_bytes_max(vector_bytes_); bytes_ > most)
      refuse(fmt::format(
        "its tensors have {} bytes, but the limit for this model is {}; {}",
        bytes_, most, remedy));
  }

private:
  void check_name(std::string_view name) const {
    if (name.size() > field_name_bytes_max)
      refuse(fmt::format(
        "the name '{:.40}...' has {} bytes, but the limit is {}; shorten it",
        name, name.size(), field_name_bytes_max));
  }

  void add_payload(std::string_view name, const tensor_payload& payload) {
    if (auto rank = payload.shape().size(); rank > payload_rank_max)
      refuse(fmt::format(
        "field '{}' has {} dimensions, but the limit is {}; flatten it", name,
        rank, payload_rank_max));
    bytes_ += payload.empty() ? 0 : payload.size_bytes();
  }

  [[noreturn]] void refuse(std::string_view reason) const {
    throw error(fmt::format("cannot send the '{}' message: {}", kind_, reason));
  }

  std::string_view kind_;
  size_t vector_bytes_;
  size_t fields_ = 0;
  size_t bytes_ = 0;
};

} // namespace

size_t vector_bytes_max(int64_t parameters, int64_t buffers) {
  auto numel = static_cast<size_t>(std::max(parameters, buffers));
  return std::max(numel * sizeof(double), size_t{64} << 10);
}

size_t message_payload_bytes_max(size_t vector_bytes) {
  // Not all tensors grow with the model: a protocol may send predictions.
  return std::max(64 * vector_bytes, 256 * mebibyte);
}

size_t message_text_bytes_max(size_t vector_bytes) {
  // A compressed field needs at most 249 bytes besides its name. The rest
  // leaves room for the envelopes.
  constexpr auto field_bytes = field_name_bytes_max + 256;
  return message_fields_max * field_bytes
         + attached_text_bytes_max(vector_bytes);
}

void check_message_limits(caf::actor_system& system,
                          const protocol_message& content,
                          size_t vector_bytes) {
  const auto& body = content.body;
  message_tally tally{content.kind, vector_bytes};
  for (const auto& [name, value] : body.tensors)
    tally.add_field(name, value);
  for (const auto& field : body.scalars)
    tally.add_field(field.name);
  for (const auto& [name, value] : body.compressed)
    tally.add_field(name, value.values, value.indices, value.scales);
  if (!body.attachments.empty())
    tally.add_attachments(system, body.attachments);
  tally.check_totals("split it into several messages");
}

void check_message_limits(const state_transfer& content, size_t vector_bytes) {
  message_tally tally{"state_transfer", vector_bytes};
  tally.add_field("model", content.weights, content.buffers);
  for (const auto& chunk : content.rest)
    tally.add_field("rest", chunk);
  tally.check_totals("declare less state as copied_on_join");
}

} // namespace caps
