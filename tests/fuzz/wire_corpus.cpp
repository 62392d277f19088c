// Generates the corpora of the `wire` and `frames` fuzzers: one serialized
// message of each type, without and with framing. Rerun it when a message
// format changes.

#include "messages/type_ids.hpp"
#include "messages/types.hpp"
#include "runtime/cluster/transport/wire_frame.hpp"
#include "tests/messages/samples.hpp"
#include "tests/support/files.hpp"

#include <caf/type_id.hpp>

#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

namespace {

using ids = caf::id_block::caps_messages;

/// Returns a framed message as fuzzer input.
std::string framed(caps::test::system_fixture& in, const caf::message& x) {
  caps::wire_frame frame{in.system, 1, 2, x, nullptr};
  std::vector<iovec> parts;
  frame.append_unsent(parts);
  // The first two bytes select the frame parser and 20-byte chunks.
  std::string result{'\0', '\2'};
  for (const auto& part : parts)
    result.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return result;
}

template <size_t I>
void write_sample(caps::test::system_fixture& in,
                  const std::filesystem::path& folder,
                  const std::filesystem::path& frames) {
  using type = typename caf::type_by_id<ids::begin + I>::type;
  const caps::test::sample_actors none;
  if constexpr (requires {
                  caps::test::sample(caps::test::of<type>{}, none);
                }) {
    auto message = in.write(caps::test::sample(caps::test::of<type>{}, none));
    // The fuzzer's first byte chooses the type.
    std::string input(1, static_cast<char>(I));
    input.append(message.begin(), message.end());
    std::string_view name = caf::type_name<type>::value;
    name.remove_prefix(name.rfind(':') + 1);
    caps::test::write_text(folder / name, input);
    caps::test::write_text(frames / name,
                           framed(in, caf::make_message(caps::test::sample(
                                        caps::test::of<type>{}, none))));
  }
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fputs("usage: wire_corpus WIRE_DIR FRAMES_DIR\n", stderr);
    return 2;
  }
  caps::test::system_fixture system;
  [&]<size_t... Is>(std::index_sequence<Is...>) {
    (write_sample<Is>(system, argv[1], argv[2]), ...);
  }(std::make_index_sequence<ids::end - ids::begin>{});
}
