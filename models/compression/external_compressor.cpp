// Registers compressors that are not built in, but come from a plugin or from
// Python. It also keeps the decoders of their byte formats, which a message
// selects by the number in its `seed` field. The tables are global, because any
// node of the process may receive such a message.

#include "models/compression/external_compressor.hpp"

#include "models/compression/error_feedback.hpp"

#include <map>
#include <mutex>
#include <set>
#include <utility>

namespace caps {

namespace {

struct external_tables {
  std::mutex mutex;
  /// Where compressors have already been added from, such as a plugin's path.
  std::set<std::string> origins;
  registry<compressor_factory> stateless = built_in_compressors();
  registry<stream_compressor_factory> streams = built_in_stream_compressors();
  std::map<uint64_t, external_format> formats;
};

external_tables& externals() {
  static external_tables tables;
  return tables;
}

} // namespace

external_format external_format_of(uint64_t seed) {
  std::lock_guard lock{externals().mutex};
  auto found = externals().formats.find(seed);
  if (found == externals().formats.end())
    throw error("a vector was compressed with other code or options than "
                "those of this node's protocol.compressor");
  return found->second;
}

void add_external_compressors(const std::string& origin,
                              const external_compressors& added) {
  auto& tables = externals();
  std::lock_guard lock{tables.mutex};
  if (tables.origins.contains(origin))
    return;
  auto streams = tables.streams; // a refusal changes nothing
  for (const auto& entry : added.stateless.entries())
    streams.add({entry.name, entry.doc, [make = entry.factory] {
                   return with_error_feedback(make());
                 }});
  for (const auto& entry : added.streams.entries())
    streams.add(entry);
  for (const auto& entry : added.stateless.entries())
    tables.stateless.add(entry);
  tables.streams = std::move(streams);
  tables.origins.insert(origin);
}

registry<compressor_factory> all_compressors() {
  std::lock_guard lock{externals().mutex};
  return externals().stateless;
}

registry<stream_compressor_factory> all_stream_compressors() {
  std::lock_guard lock{externals().mutex};
  return externals().streams;
}

void set_external_format(uint64_t seed, external_format format) {
  std::lock_guard lock{externals().mutex};
  externals().formats[seed] = std::move(format);
}

at::Tensor decode_external(const compressed_vector& compressed,
                           at::ScalarType type) {
  return external_format_of(compressed.seed)
    .decode(compressed.values, compressed.numel, type);
}

} // namespace caps
