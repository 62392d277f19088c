// Records the demo run for the viewer's guided tour: four peers, one of them a
// straggler.

#include "runtime/reporting/viewer/tour.hpp"

#include "runtime/reporting/outputs/output_directory.hpp"

namespace caps {

namespace {

/// Keep in sync with runtime/reporting/viewer/ui/src/tour.tsx, which describes
/// node 2 as the straggler and names the nodes that wait for it.
constexpr auto tour_scenario = R"(name = "tour"
[nodes]
count = 4
[topology]
kind = "ring"
[data]
name = "synthetic"
train = 2000
test = 400
height = 12
width = 12
[model]
name = "mlp"
hidden = [16]
[training]
epochs = 3
batch_size = 25
[optimizer]
lr = 0.05
[protocol]
name = "dsgd"
[compute]
step_time = "10ms"
step_time_std = "1ms"
[[node]]
id = 2
step_time = "30ms"
[link]
latency = "3ms"
jitter = "1ms"
)";

} // namespace

std::filesystem::path record_tour(background_runs& runs) {
  auto file = runs.folder() / "tour.toml";
  auto out = runs.folder() / "tour";
  auto recording = out / "run.caps";
  if (std::filesystem::exists(recording))
    return recording;
  write_file(file, tour_scenario);
  runs.begin({"--scenario", file.string(), "--out", out.string(), "--force",
              "--quiet", "--threads", "1"},
             recording, /*until_end=*/true);
  return recording;
}

} // namespace caps
