#include "tests/support/catch.hpp"

#include "models/io/safetensors.hpp"
#include "runtime/cluster/control/file_state_store.hpp"
#include "tests/support/files.hpp"

#include <ATen/ops/ones.h>

#include <filesystem>
#include <fstream>
#include <optional>

namespace file_state_store_test {

using caps::file_state_store;

TEST_CASE("a saved state survives a killed process", "[file_state_store]") {
  caps::test::temporary_folder folder;
  auto prefix = (folder / "state-").string();
  std::optional<file_state_store> first{prefix};
  CHECK(!first->find(3));
  first->save(3, "old");
  first->save(3, "new");
  // Emulate a kill: the destructor of `first` has not run.
  std::optional<file_state_store> second{prefix};
  CHECK(second->find(3) == "new");
  CHECK(!second->find(4));
  // The kill interrupted the first write for node 4.
  std::ofstream{prefix + "4.safetensors.tmp"} << "ne";
  second.reset();
  CHECK(std::filesystem::is_empty(folder.path()));
}

TEST_CASE("only a handed-over state survives a clean exit",
          "[file_state_store]") {
  caps::test::temporary_folder folder;
  auto prefix = (folder / "state-").string();
  auto weights = caps::to_safetensors({{{"weights", at::ones({2})}}, {}});
  auto mass = caps::to_safetensors({{{"mass", at::ones({1})}}, {}});
  {
    file_state_store first{prefix};
    first.save(3, weights);
    first.save(4, weights);
    CHECK(first.take_over(3).empty());
    CHECK(first.find(3) == weights);
    first.hand_over(3, mass);
  }
  file_state_store second{prefix};
  CHECK(second.take_over(3) == mass);
  CHECK(!second.find(3));
  CHECK(std::filesystem::is_empty(folder.path()));
}

TEST_CASE("a state that cannot be written is not found", "[file_state_store]") {
  caps::test::temporary_folder folder;
  file_state_store states{(folder / "missing" / "state-").string()};
  states.save(3, "new");
  states.save(3, "newer");
  CHECK(!states.find(3));
}

} // namespace file_state_store_test
