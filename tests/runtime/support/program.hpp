#pragma once

#include "tests/support/files.hpp"
#include "tests/support/process.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace caps::test {

/// A scenario that trains in tens of milliseconds: three nodes, an MLP on small
/// synthetic images, ten steps in two epochs.
inline const std::string tiny_scenario = R"(name = "tiny"
[nodes]
count = 3
[data]
name = "synthetic"
train = 300
test = 50
height = 6
width = 6
[model]
name = "mlp"
hidden = [8]
[training]
epochs = 2
batch_size = 20
)";

/// Path of caps_runtime.
std::string program_path();

/// Like `program_path`, but under ctest a stand-in that starts much faster; see
/// support/forking. Its process is not the program's, so use it for
/// commands whose process a test neither stops nor inspects.
std::string forked_program_path();

/// A temporary working directory for running `caps_runtime`.
class cli_sandbox {
public:
  /// Writes `text` to scenario.toml.
  explicit cli_sandbox(const std::string& text = tiny_scenario);

  std::filesystem::path path() const { return folder_.path(); }

  std::filesystem::path operator/(const std::string& name) const {
    return path() / name;
  }

  /// Runs the program in the directory and waits for it.
  process_result caps(const std::vector<std::string>& arguments,
                      process_options options = {}) const;

  /// Runs scenario.toml with extra arguments and the output directory "out".
  process_result train(const std::vector<std::string>& more = {},
                       const process_options& options = {}) const;

  /// Like `train`, but returns without waiting.
  std::unique_ptr<process> start(const std::vector<std::string>& more,
                                 process_options options = {}) const;

private:
  std::vector<std::string> training(const std::vector<std::string>& more) const;

  temporary_folder folder_;
};

/// Waits until `text` occurs `times` times in the log.txt in `folder`; returns
/// false on timeout.
bool wait_for_log(const std::filesystem::path& folder, const std::string& text,
                  int times = 1);

/// A parsed CSV file, with rows keyed by column name.
struct csv_table {
  std::vector<std::string> columns;
  std::vector<std::map<std::string, std::string>> rows;
};

csv_table read_csv(const std::filesystem::path& file);

/// Returns the text of a CSV file without `column`.
std::string csv_without(const std::filesystem::path& file,
                        const std::string& column);

} // namespace caps::test
