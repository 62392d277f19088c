#pragma once

#include "messages/base/atomic_file.hpp"
#include "models/training/task.hpp"
#include "runtime/reporting/outputs/observers.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <string>

namespace caps {

/// Writes a node's parameters and buffers to "<node>.safetensors" under their
/// `state_dict` names. The metadata holds node, step and the entries of `more`.
void write_weights(const std::filesystem::path& folder, const task& model,
                   const node_snapshot& x,
                   std::map<std::string, std::string> more,
                   fsync_mode when = fsync_mode::now);

/// Writes each node's final parameters and buffers to "<node>.safetensors".
/// @param run_metadata saved in every file
void add_weights_files(observers& all, const std::filesystem::path& folder,
                       const std::shared_ptr<const task>& model,
                       const std::map<std::string, std::string>& run_metadata);

} // namespace caps
