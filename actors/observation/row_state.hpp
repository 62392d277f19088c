#pragma once

#include "actors/observation/run_event.hpp"
#include "models/tensor/state.hpp"

#include <string_view>

namespace caps {

// Saves and restores the rows of metrics.csv, edges.csv, rounds.csv and
// views.csv bit-exactly, for run snapshots. The visitor determines the
// direction.

void visit_value(state_visitor& visitor, std::string_view name,
                 metrics_row& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 edge_row& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 round_row& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 view_row& value);

} // namespace caps
