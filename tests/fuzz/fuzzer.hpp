#pragma once

#include <string_view>

namespace caps::test {

/// Runs one fuzzer input. Each fuzzer executable defines this function. It
/// catches `caps::error`, the expected response to bad input; an escaping
/// exception or a sanitizer report is a finding.
void fuzz(std::string_view input);

/// Prints `description` and aborts unless `holds` is true.
void require(bool holds, std::string_view description);

/// Consumes one byte of `input` and returns it modulo `count`, or 0 if `input`
/// is empty.
size_t choose(std::string_view& input, size_t count);

} // namespace caps::test
