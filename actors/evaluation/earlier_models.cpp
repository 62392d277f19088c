// Keeps the models that nodes had one step before their latest reports, so that
// a cut by time can join the pieces of one step.

#include "actors/evaluation/earlier_models.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace caps {

void earlier_models::add(const evaluation_report& model) {
  auto& own = models_[model.stamp.source];
  auto step = static_cast<int64_t>(model.stamp.version);
  own.erase(own.upper_bound(step), own.end()); // from before a restart
  own[step] = model;
  // On the real clock, a node may report again before a cut is complete.
  if (std::ssize(own) > unscored_reports_max)
    own.erase(own.begin());
}

bool earlier_models::rewind(
  std::map<node_id, evaluation_report>& reports) const {
  auto common = std::numeric_limits<uint64_t>::max();
  for (const auto& [id, report] : reports)
    common = std::min(common, report.stamp.version);
  auto rewound = reports;
  for (auto& [id, report] : rewound) {
    if (std::exchange(report.stamp.version, common) == common)
      continue;
    auto own = models_.find(id);
    auto step = static_cast<int64_t>(common);
    if (own == models_.end() || !own->second.contains(step))
      return false;
    report.weights = own->second.at(step).weights;
    report.buffers = own->second.at(step).buffers;
  }
  reports = std::move(rewound);
  return true;
}

void earlier_models::visit_state(state_visitor& visitor,
                                 caf::actor_system& system) {
  if (models_.empty() && !is_state_reader(visitor))
    return;
  visit_added(visitor, "earlier_models", [&] {
    visit_map(visitor, "nodes", models_, [&](auto& own) {
      visit_map(visitor, "steps", own, [&](evaluation_report& model) {
        visit_serialized(system, visitor, "model", model);
      });
    });
  });
}

} // namespace caps
