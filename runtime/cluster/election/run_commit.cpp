// Converts a `run_commit` to and from JSON. With head failover, the elected
// head (the process that coordinates the run) stores this record in etcd. Each
// election begins a numbered term with its own output directory. The record
// tells the next head which term's directory to resume from, and tells the
// hosts whether the run has finished.

#include "runtime/cluster/election/run_commit.hpp"

#include <nlohmann/json.hpp>

namespace caps {

std::string run_commit::text() const {
  nlohmann::json result{{"term", term}};
  if (outcome)
    result["exit_code"] = *outcome;
  return result.dump();
}

run_commit parse_run_commit(const std::string& text) {
  if (text.empty())
    return {};
  try {
    auto fields = nlohmann::json::parse(text);
    run_commit result{fields.at("term").get<int64_t>()};
    if (fields.contains("exit_code"))
      result.outcome = fields["exit_code"].get<exit_code>();
    return result;
  } catch (const nlohmann::json::exception&) {
    throw data_error("--rendezvous: malformed commit in etcd: " + text);
  }
}

} // namespace caps
