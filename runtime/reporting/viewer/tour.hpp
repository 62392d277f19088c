#pragma once

#include "runtime/reporting/viewer/background_runs.hpp"

#include <filesystem>

namespace caps {

/// Records the demo run for the viewer's guided tour: four peers, one of them a
/// straggler. Returns the path of the recording, in `runs.folder()`.
std::filesystem::path record_tour(background_runs& runs);

} // namespace caps
