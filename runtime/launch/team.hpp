#pragma once

#include "runtime/launch/placement.hpp"
#include "runtime/wire/byte_stream.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A process with nodes, wherever it was started, as the head of its run sees
/// it.
class team_member {
public:
  virtual ~team_member() = default;

  /// For people: "process 1", "host b".
  virtual std::string name() const = 0;

  /// Its number at the system of this machine; nothing for one elsewhere.
  virtual std::optional<int64_t> pid() const { return std::nullopt; }

  /// What became of it, once the run cannot count on it any more. It may wake
  /// up again, but not in this run.
  virtual std::optional<std::string> loss() = 0;

  /// How long it had given no sign of life when it was lost, if that is why.
  virtual std::chrono::nanoseconds silent_for() const { return {}; }

  /// Does some of what is left to do with one that is lost; waits for nothing.
  virtual void wind_up() {}

  /// Waits for it to end; ends it when it does not in time.
  virtual void finish(std::chrono::milliseconds grace) = 0;
};

class standby_line;

/// The processes of a run, by their numbers.
struct team {
  placement where{{}, 0};
  std::vector<std::unique_ptr<team_member>> members;
  /// What leads to each.
  std::vector<std::unique_ptr<byte_stream>> streams;
  /// Starts one that is lost again, in its place in `members`; false if that is
  /// not possible yet. Throws `error`. Empty where a run cannot do without any.
  std::function<bool(team& all, size_t process)> revive{};
  /// What leads to one that has been started again, once for each; nothing
  /// while there is none.
  struct arrival {
    size_t process = 0;
    std::unique_ptr<byte_stream> stream;
  };
  std::function<std::optional<arrival>()> next_arrival{};
  /// A process whose host wants to leave the run, once for each; empty where
  /// none can.
  std::function<std::optional<size_t>()> next_leave{};
  /// Lets such a host go, as soon as its process has ended.
  std::function<void(team& all, size_t process)> dismiss{};
  /// Brings together what the members have recorded, once they have ended;
  /// empty where it is here already.
  std::function<void(team& all)> collect{};
  /// Called when a process has closed its link; empty where its end is noticed
  /// otherwise. Any thread may call.
  std::function<void(size_t process)> closed{};
  /// Starts a process that takes the place of this one if it dies. Throws
  /// `error`. Empty where none could.
  std::function<std::shared_ptr<standby_line>(team& all)> start_standby{};
  /// That process, while there is one.
  std::shared_ptr<standby_line> standby{};
};

} // namespace caps
