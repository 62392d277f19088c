#pragma once

#include <cstdint>
#include <filesystem>

namespace caps {

// The output directory of a run with head failover, on shared storage:
//
//     term-N/  the results written by the leader of term N
//     final    a symbolic link to the term that finished the run

/// Returns `out/term-N`.
/// @throws input_error if the directory is a link
std::filesystem::path term_directory(const std::filesystem::path& out,
                                     int64_t term);

/// Copies a deposed leader's directory to the new directory `to`, without
/// taking locks. Starts over if a file changes meanwhile, so that the copy is a
/// state that a crash could have left.
/// @throws error if the copy fails or the files keep changing
void copy_term_directory(const std::filesystem::path& from,
                         const std::filesystem::path& to);

/// Returns the path of the link to the term that has finished the run.
std::filesystem::path final_term_link(const std::filesystem::path& out);

/// Creates that link unless it exists, and warns if that is impossible.
void link_final_term(const std::filesystem::path& out, int64_t term);

} // namespace caps
