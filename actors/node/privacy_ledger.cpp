// Reads and updates the privacy ledger: the file that counts the noised steps
// of differential privacy that any run has taken on a dataset. A step is on
// disk before it is taken, so no restart or resume can undo it.
//
// An account is one node of one data partition (a way of dividing the data
// among nodes). An event is a number of steps with one mechanism: a noise
// multiplier and a sampling rate.

#include "actors/node/privacy_ledger.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/owner_only.hpp"

#include <boost/interprocess/sync/file_lock.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <mutex>
#include <sstream>

namespace caps {

namespace {

namespace fs = std::filesystem;

auto has_mechanism_of(const privacy_event& like) {
  return [&like](const privacy_event& event) {
    return event.noise_multiplier == like.noise_multiplier
           && event.sampling_rate == like.sampling_rate;
  };
}

/// Locks a file beside the ledger, because writing replaces the ledger itself.
boost::interprocess::file_lock lock_ledger(const fs::path& file) {
  auto refusal = [&](std::string_view reason) {
    return error(fmt::format("{}: cannot write the privacy ledger: {}",
                             file.string(), reason));
  };
  auto name = file.parent_path() / ("." + file.stem().string() + ".lock");
  std::error_code ignored; // opening reports the problem
  fs::create_directories(file.parent_path(), ignored);
  if (!std::ofstream{name, std::ios::app})
    throw refusal("make its directory writable");
  restrict_to_owner(name);
  // A directory that the user has named may have other purposes.
  if (file.parent_path() == state_folder() / "privacy")
    restrict_to_owner(file.parent_path());
  try {
    boost::interprocess::file_lock result{name.c_str()};
    // The kernel releases the lock of a process that dies.
    result.lock();
    return result;
  } catch (const boost::interprocess::interprocess_exception& e) {
    throw refusal(e.what());
  }
}

} // namespace

int64_t steps_of(const std::vector<privacy_event>& events,
                 const privacy_event& like) {
  auto found = std::ranges::find_if(events, has_mechanism_of(like));
  return found != events.end() ? found->steps : 0;
}

void add_steps(std::vector<privacy_event>& events, const privacy_event& more) {
  auto found = std::ranges::find_if(events, has_mechanism_of(more));
  if (found != events.end())
    found->steps += more.steps;
  else
    events.push_back(more);
}

privacy_ledger privacy_ledger::read(const fs::path& file) {
  privacy_ledger result;
  if (std::error_code problem;
      fs::symlink_status(file, problem).type() == fs::file_type::not_found)
    return result;
  auto content = text_of_file(file);
  // A missing final newline means that a count may have been cut short.
  auto is_intact = content.ends_with('\n');
  for (std::istringstream text{content};
       is_intact && !(text >> std::ws).eof();) {
    ledger_account account;
    privacy_event event;
    text >> account.partition >> account.node >> event.noise_multiplier
      >> event.sampling_rate >> event.steps;
    is_intact = text && event.is_valid();
    if (is_intact)
      add_steps(result.accounts[account], event);
  }
  if (!is_intact)
    throw data_error(fmt::format(
      "{}: corrupt privacy ledger: expected lines with a partition, a node, a "
      "noise multiplier, a sampling rate and a number of steps; restore it "
      "from a backup",
      file.string()));
  return result;
}

void privacy_ledger::update(
  const fs::path& file, const std::function<void(privacy_ledger&)>& change) {
  static std::mutex mutex; // a file lock excludes only other processes
  std::lock_guard threads{mutex};
  auto processes = lock_ledger(file);
  auto ledger = read(file);
  change(ledger);
  std::string text;
  for (const auto& [account, events] : ledger.accounts)
    for (const auto& event : events)
      text += fmt::format("{} {} {} {} {}\n", account.partition, account.node,
                          event.noise_multiplier, event.sampling_rate,
                          event.steps);
  if (text.empty())
    return;
  atomic_file out{file};
  restrict_to_owner(fs::path{file} += atomic_file::temporary_suffix);
  out.write(std::as_bytes(std::span{text}));
  out.commit();
}

std::vector<privacy_event>
privacy_ledger::events_of(const ledger_account& account) const {
  // Within one data partition, a sample is on only one node, so take the
  // maximum over the nodes for each mechanism.
  std::map<std::string, std::vector<privacy_event>> largest;
  for (const auto& [other, events] : accounts) {
    if (other.partition == account.partition && other.node != account.node)
      continue;
    auto& known = largest[other.partition];
    for (auto event : events)
      if ((event.steps -= steps_of(known, event)) > 0)
        add_steps(known, event);
  }
  // The same sample occurs in every data partition, so their steps add up.
  std::vector<privacy_event> result;
  for (const auto& [partition, events] : largest)
    for (const auto& event : events)
      add_steps(result, event);
  return result;
}

} // namespace caps
