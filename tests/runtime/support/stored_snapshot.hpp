#pragma once

#include "tests/support/process.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <filesystem>

namespace caps::test {

/// Waits until a live recording, or the head's recording part, has committed a
/// run snapshot; returns false on timeout. Commits lag behind the log.
inline bool wait_for_stored_snapshot(const std::filesystem::path& recording) {
  return wait_until([&] {
    try {
      SQLite::Database database{recording.string(), SQLite::OPEN_READONLY};
      SQLite::Statement snapshots{database,
                                  "SELECT 1 FROM snapshot WHERE kind = 'run'"};
      return snapshots.executeStep();
    } catch (const SQLite::Exception&) {
      return false; // locked, or not created yet
    }
  });
}

} // namespace caps::test
