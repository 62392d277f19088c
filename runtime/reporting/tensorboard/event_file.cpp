// Writes a TensorBoard event file that can be read during the run. The field
// numbers are those of TensorBoard's event.proto and summary.proto.

#include "runtime/reporting/tensorboard/event_file.hpp"

#include "runtime/reporting/tensorboard/proto_message.hpp"

#include <boost/crc.hpp>

#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// The Castagnoli polynomial, with reflected input and output.
using crc32c
  = boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true>;

template <class Integer>
std::string little_endian_bytes(Integer value) {
  std::string result;
  for (size_t i = 0; i < sizeof value; ++i)
    result += static_cast<char>(value >> (8 * i) & 0xFF);
  return result;
}

/// DT_FLOAT. Plugin summaries require a tensor, so they get an empty one.
constexpr int32_t float_type = 1;

/// DT_STRING, for text summaries.
constexpr int32_t string_tensor_type = 7;

/// Begins an `Event`.
proto_message event_at(const event_time& time) {
  return proto_message{}.float64(1, time.seconds).integer(2, time.step);
}

/// Builds a unit-width bucket around each value and empty buckets for gaps, so
/// that bar heights equal counts.
proto_message histogram_message(const std::map<int64_t, double>& counts) {
  std::vector<double> limits, heights;
  double total = 0, sum = 0, squares = 0;
  for (const auto& [place, count] : counts) {
    auto center = static_cast<double>(place);
    if (!limits.empty() && limits.back() < center - 0.5) {
      limits.push_back(center - 0.5);
      heights.push_back(0);
    }
    limits.push_back(center + 0.5);
    heights.push_back(count);
    total += count;
    sum += count * center;
    squares += count * center * center;
  }
  proto_message result;
  if (!limits.empty())
    result.float64(/*min*/ 1, limits.front() - 1)
      .float64(/*max*/ 2, limits.back());
  result.float64(3, total).float64(4, sum).float64(5, squares);
  return result.packed(6, limits).packed(7, heights);
}

/// A `TensorProto` with one dimension.
proto_message vector_message(int32_t type, int64_t size) {
  proto_message dimension;
  if (size != 0) // Protobuf omits a default
    dimension.integer(1, size);
  auto shape = proto_message{}.nested(2, dimension);
  return proto_message{}.integer(1, type).nested(2, shape);
}

/// An `Event` whose summary has one tensor, which a plugin displays.
std::string plugin_event(const event_time& time, const plugin_value& entry,
                         const proto_message& tensor) {
  auto data = proto_message{}.text(1, entry.plugin).text(2, entry.content);
  auto metadata = proto_message{}.nested(1, data);
  auto value
    = proto_message{}.text(1, entry.tag).nested(8, tensor).nested(9, metadata);
  return event_at(time).nested(5, proto_message{}.nested(1, value)).bytes();
}

} // namespace

uint32_t masked_crc(std::string_view bytes) {
  crc32c sum;
  sum.process_bytes(bytes.data(), bytes.size());
  uint32_t crc = sum.checksum();
  return (crc >> 15 | crc << 17) + 0xA282EAD8u;
}

void record_file::append(std::string_view record) {
  auto bytes = little_endian_bytes(uint64_t{record.size()});
  bytes += little_endian_bytes(masked_crc(bytes));
  bytes += record;
  bytes += little_endian_bytes(masked_crc(record));
  out_.append(bytes);
}

event_file::event_file(std::filesystem::path file, double seconds)
  : out_(std::move(file)) {
  // TensorBoard expects the format's version in the first event of a file.
  auto writer = proto_message{}.text(1, "caps_runtime");
  out_.append(
    event_at({seconds, 0}).text(3, "brain.Event:2").nested(10, writer).bytes());
}

void event_file::append(const event_time& time,
                        const std::vector<tagged_scalar>& scalars,
                        const tagged_counts& histograms) {
  proto_message summary;
  for (const auto& [tag, value] : scalars)
    summary.nested(
      1, proto_message{}.text(1, tag).float32(2, static_cast<float>(value)));
  for (const auto& [tag, counts] : histograms)
    summary.nested(
      1, proto_message{}.text(1, tag).nested(5, histogram_message(counts)));
  if (!summary.bytes().empty())
    out_.append(event_at(time).nested(5, summary).bytes());
}

void event_file::append_plugin(const event_time& time,
                               const plugin_value& entry) {
  out_.append(plugin_event(time, entry, vector_message(float_type, 0)));
}

void event_file::append_text(const event_time& time, const std::string& tag,
                             const std::string& text) {
  out_.append(
    plugin_event(time, {tag, "text", ""},
                 vector_message(string_tensor_type, 1).text(8, text)));
}

} // namespace caps
