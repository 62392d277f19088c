#include "tests/support/catch.hpp"

#include "runtime/os/scratch_directory.hpp"
#include "tests/support/files.hpp"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include <sys/wait.h>
#include <unistd.h>

namespace scratch_directory_test {

using caps::scratch_directory;
namespace fs = std::filesystem;

TEST_CASE("scratch directories of killed processes are removed",
          "[scratch_directory]") {
  caps::test::temporary_folder temporary;
  REQUIRE(::setenv("TMPDIR", temporary.path().c_str(), 1) == 0);
  auto count = [&] {
    return std::distance(fs::directory_iterator{temporary.path()},
                         fs::directory_iterator{});
  };
  {
    std::optional<scratch_directory> mine{std::in_place};
    caps::test::write_text(mine->path() / "x", "x");
    auto child = ::fork();
    if (child == 0) {
      scratch_directory left;
      ::kill(::getpid(), SIGKILL);
    }
    REQUIRE(::waitpid(child, nullptr, 0) == child);
    CHECK(count() == 2);
    scratch_directory next;
    CHECK(count() == 2); // `mine` and `next`
    CHECK(fs::exists(mine->path() / "x"));
    auto gone = mine->path();
    mine.reset();
    CHECK_FALSE(fs::exists(gone));
  }
  CHECK(count() == 0);
  ::unsetenv("TMPDIR");
}

} // namespace scratch_directory_test
