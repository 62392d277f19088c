#pragma once

#include "actors/observation/run_observer.hpp"
#include "models/io/atomic_file.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <string>

namespace caps {

/// Writes a node's parameters and buffers to "<node>.safetensors" under their
/// `state_dict` names. The metadata holds node, step and the entries of `more`.
void write_weights(const std::filesystem::path& folder,
                   const parameter_layout& layout, const node_snapshot& x,
                   std::map<std::string, std::string> more,
                   fsync_mode when = fsync_mode::now);

/// Writes each node's final parameters and buffers to "<node>.safetensors".
class weights_files final : public run_observer {
public:
  /// @param run_metadata saved in every file
  weights_files(std::filesystem::path folder,
                std::shared_ptr<const parameter_layout> layout,
                std::map<std::string, std::string> run_metadata)
    : folder_(std::move(folder)), layout_(std::move(layout)),
      run_metadata_(std::move(run_metadata)) {}

  void on_snapshot(const node_snapshot& x) override;
  void on_end(const run_end&) override;

private:
  std::filesystem::path folder_;
  std::shared_ptr<const parameter_layout> layout_;
  std::map<std::string, std::string> run_metadata_;
};

} // namespace caps
