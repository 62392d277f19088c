#pragma once

#include "actors/observation/run_observer.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

class recording_file;

/// A number of a node's protocol at the end of an epoch: a line of
/// protocol.csv.
struct protocol_number {
  node_id node = no_node;
  int64_t epoch = 0;
  int64_t step = 0;
  /// Seconds on the run's clock.
  double time = 0;
  std::string name;
  /// What it is about, such as a worker or a layer; empty for the node itself.
  std::string of;
  /// Place in a histogram; 0 otherwise.
  int64_t at = 0;
  double value = 0;
};

/// A run that is over, or as far as it has come, with what its files or its
/// recording tell.
struct finished_run {
  /// The folder or the recording that it was read from.
  std::filesystem::path source;
  /// Its recording; empty if there is none.
  std::filesystem::path recording;
  /// The whole scenario, TOML.
  std::string scenario;

  // What the scenario says, for those who do not read TOML.
  std::string name;
  std::string protocol;
  std::string model;
  std::string data;
  std::string topology;
  /// Of a graph that is a rectangle; 0 for the squarest.
  int64_t topology_rows = 0;
  std::string clock;
  int64_t seed = 0;
  /// Nodes that train.
  int64_t nodes = 0;
  int64_t epochs = 0;
  /// Those that joined later.
  std::set<node_id> joining;

  /// Why it is not whole; empty for a run that came to a good end.
  std::string problem;
  /// Whether it came to an end, good or not.
  bool ended = false;
  /// As in summary.json; empty until the run has ended.
  std::string status;
  std::vector<std::string> warnings;

  /// Of the program that made it, with its libraries; may be empty.
  std::string version;
  /// What it was computed with, in words; may be empty.
  std::string arithmetic;
  /// When it began, UTC; may be empty.
  std::string started;
  /// Of the machine; nothing where it is not known.
  std::optional<double> wall_seconds;
  std::optional<int64_t> processes;
  /// Whether settings changed in the course of the run: it is a fork.
  bool changed_on_the_way = false;

  /// In the order in which they were measured.
  std::vector<metrics_row> rows;
  std::vector<edge_row> edges;
  std::vector<round_row> rounds;
  std::vector<view_row> views;
  std::vector<protocol_number> numbers;

  /// Nodes that only hold parameters; they have the highest ids.
  bool is_server(node_id x) const { return x >= nodes; }
};

/// Reads what a run has left in a folder. Throws `data_error` for a folder that
/// no run has written to, and for damaged files.
finished_run read_run_folder(const std::filesystem::path& folder);

/// Reads what the recording of a run tells. Throws `data_error` if it is
/// damaged, or holds no scenario.
finished_run read_recorded_run(recording_file& file);

/// Fills in what the scenario of a run says; throws `data_error` naming
/// `origin` for a text that is no scenario.
void read_scenario_facts(const std::string& origin, finished_run& to);

/// What is known of the run by its recording alone: version, time, arithmetic,
/// whether it changed on the way.
void read_recorded_facts(recording_file& file, finished_run& to);

} // namespace caps
