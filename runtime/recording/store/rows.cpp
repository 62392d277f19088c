#include "runtime/recording/store/rows.hpp"

#include "runtime/recording/format/row_digest.hpp"

namespace caps {

uint64_t chain(const event_row& x, uint64_t before) {
  row_digest digest{before};
  digest.add(x.sequence, x.time, x.kind, int64_t{x.source},
             int64_t{x.destination}, x.message, x.step, x.version, x.staleness,
             x.bytes, x.digest, x.state, x.node_step, x.loss, x.norm, x.cause,
             x.sent);
  return digest.result();
}

uint64_t chain(const metric_row& x, uint64_t before) {
  row_digest digest{before};
  digest.add(x.sequence).add(x.time).add(int64_t{x.node});
  digest.add(x.epoch).add(x.step).add(std::string_view{x.name}).add(x.value);
  return digest.result();
}

uint64_t chain(const note_row& x, uint64_t before) {
  row_digest digest{before};
  digest.add(x.sequence).add(x.time).add(int64_t{x.node});
  digest.add(std::string_view{x.failure ? "failure" : "note"});
  digest.add(std::string_view{x.text});
  return digest.result();
}

} // namespace caps
