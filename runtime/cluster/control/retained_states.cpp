#include "runtime/cluster/control/retained_states.hpp"

#include "actors/node/node.hpp"
#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/file_text.hpp"
#include "runtime/os/standard_streams.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <future>
#include <memory>

namespace caps {

namespace {

std::string retained_state_file(const std::string& prefix, node_id id) {
  return fmt::format("{}{}.retained", prefix, id);
}

} // namespace

void save_retained_states(const std::vector<node_handle>& nodes,
                          const std::string& prefix) {
  std::vector<std::future<std::string>> states;
  for (const auto& x : nodes) {
    auto state = std::make_shared<std::promise<std::string>>();
    states.push_back(state->get_future());
    caf::anon_send(x.handle, node_visit{[state](node& y) {
                     state->set_value(y.withdraw());
                   }});
  }
  auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{1};
  for (size_t i = 0; i < nodes.size(); ++i)
    if (states[i].wait_until(deadline) == std::future_status::ready)
      try {
        if (auto bytes = states[i].get(); !bytes.empty())
          write_file(retained_state_file(prefix, nodes[i].id), bytes,
                     fsync_mode::later);
      } catch (const error& e) {
        print_diagnostic("warning: {}\n", e.what());
      }
}

void load_retained_states(const std::vector<node_handle>& nodes,
                          const std::string& prefix) {
  for (const auto& x : nodes) {
    auto file = retained_state_file(prefix, x.id);
    auto inherit = [bytes = text_of_file(file)](node& y) {
      try {
        y.inherit(bytes);
      } catch (const error& e) {
        print_diagnostic("warning: {}\n", e.what());
      }
    };
    caf::anon_send(x.handle, node_visit{inherit});
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
  }
}

} // namespace caps
