#pragma once

namespace caps {

/// Removes the file that LLVM's OpenMP, which conda's LibTorch uses, creates
/// for each process. Only a regular exit would remove it. A file that is left
/// empty, as under `ulimit -f 0`, kills the next process of that id with SIGBUS
/// while it loads. Call this at the start, and again in a forked process once
/// it has used OpenMP.
void remove_openmp_registration();

} // namespace caps
