#pragma once

#include "runtime/recording/merge/clock_alignment.hpp"
#include "runtime/recording/store/recording_shard.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Returns the clock offset of each shard from the first shard. The offset is
/// zero on the same host and is otherwise estimated from the messages between
/// nodes.
/// @param remarks receives one line per remote host, describing its offset
std::vector<clock_offset>
shard_clock_offsets(const std::vector<std::unique_ptr<recording_shard>>& parts,
                    std::vector<std::string>& remarks);

} // namespace caps
