// Elects the head of a run through etcd (`--rendezvous`), and stores one value
// that only this leader can change. Each candidate creates a key that is
// attached to its lease. The oldest key leads, and the revision that created it
// is the leader's term. The stored value names the term from whose directory a
// successor resumes. The leader also proclaims its address, so that hosts find
// it.

#include "runtime/cluster/election/leader_election.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

using nlohmann::json;

/// Returns the first key-value pair of a range response, or an empty object.
json first_pair_of(const json& range) {
  return range.contains("kvs") ? range["kvs"].at(0) : json::object();
}

/// Returns the pair that the last operation of a transaction has read.
json pair_read_by(const json& transaction) {
  return first_pair_of(transaction.at("responses").back().at("response_range"));
}

json read_operation(const std::string& key) {
  return {{"request_range", {{"key", key}}}};
}

/// A condition of a transaction. Revision 0 means that the key does not exist.
json created_at(const std::string& key, int64_t revision) {
  return {{"key", key},
          {"target", "CREATE"},
          {"create_revision", std::to_string(revision)}};
}

json modified_at(const std::string& key, int64_t revision) {
  return {{"key", key},
          {"target", "MOD"},
          {"mod_revision", std::to_string(revision)}};
}

json transaction(json::array_t conditions, json::array_t on_success,
                 json::array_t on_failure) {
  return {
    {"compare", conditions}, {"success", on_success}, {"failure", on_failure}};
}

} // namespace

leader_election::leader_election(const etcd_url& url)
  : client_(url), ttl_(url.ttl), name_(fmt::format("/caps/{}/leader", url.run)),
    committed_key_(etcd_encode(fmt::format("/caps/{}/committed", url.run))) {}

std::optional<elected_leader> leader_election::leader() const {
  // Reads the oldest key. Unlike election/leader, this does not report the lack
  // of a leader as an error. '0' is the character after '/'.
  auto oldest = first_pair_of(
    client_.call("kv/range", {{"key", etcd_encode(name_ + '/')},
                              {"range_end", etcd_encode(name_ + '0')},
                              {"sort_target", "CREATE"},
                              {"sort_order", "ASCEND"},
                              {"limit", 1}}));
  if (oldest.empty())
    return std::nullopt;
  return elected_leader{etcd_integer(oldest, "create_revision"),
                        etcd_bytes(oldest, "value")};
}

std::string leader_election::committed() const {
  auto range = client_.call("kv/range", {{"key", committed_key_}});
  return etcd_bytes(first_pair_of(range), "value");
}

// election/campaign cannot be used with a timeout: it blocks until the caller
// leads, and a canceled call deletes the key, possibly after a retry has won.
bool leader_election::campaign() {
  elected_ = false;
  // An expired lease takes the candidate's key with it, so queue up again.
  if (!lease_ || !lease_->valid()) {
    term_ = 0;
    lease_.emplace(client_, ttl_);
  }
  if (term_ == 0)
    term_ = enqueue();
  auto current = leader();
  // The leader has the oldest key. If there is none, or a newer one leads, this
  // candidate's key is gone, perhaps deleted by an operator. Queue up again in
  // the next call.
  if (!current || current->term > term_)
    term_ = 0;
  elected_ = current && current->term == term_;
  return leading();
}

void leader_election::proclaim(const std::string& value) const {
  json own{{"name", etcd_encode(name_)},
           {"key", own_key()},
           {"rev", std::to_string(term_)},
           {"lease", std::to_string(lease_->id())}};
  client_.call("election/proclaim",
               {{"leader", own}, {"value", etcd_encode(value)}});
}

bool leader_election::commit(const std::string& value) const {
  json write{
    {"request_put", {{"key", committed_key_}, {"value", etcd_encode(value)}}}};
  for (auto holds_key = elected_; holds_key;) {
    // Write only if this candidate's key still exists, and the value has not
    // changed since it was read. The second condition keeps a request that
    // timed out from overwriting a later commit. If only it fails, retry.
    auto last
      = first_pair_of(client_.call("kv/range", {{"key", committed_key_}}));
    auto reply = client_.call(
      "kv/txn", transaction({created_at(own_key(), term_),
                             modified_at(committed_key_,
                                         etcd_integer(last, "mod_revision"))},
                            {write}, {read_operation(own_key())}));
    if (reply.value("succeeded", false))
      return true;
    holds_key = etcd_integer(pair_read_by(reply), "create_revision") == term_;
  }
  return false;
}

std::string leader_election::own_key() const {
  return etcd_encode(fmt::format("{}/{:x}", name_, lease_->id()));
}

int64_t leader_election::enqueue() const {
  // Create the key only if it is missing, and read it in either case. A request
  // that is repeated after a timeout thus keeps the candidate's place.
  auto key = own_key();
  json create{
    {"request_put", {{"key", key}, {"lease", std::to_string(lease_->id())}}}};
  auto read = read_operation(key);
  auto reply = client_.call(
    "kv/txn", transaction({created_at(key, 0)}, {create, read}, {read}));
  return etcd_integer(pair_read_by(reply), "create_revision");
}

} // namespace caps
