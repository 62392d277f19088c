#pragma once

#include <string>
#include <string_view>

namespace caps {

/// Identifies the CPU kernels that the math libraries use. Each library selects
/// them for the processor at load time. Different kernels sum in different
/// orders, so bitwise reproducibility requires the same selection.
struct cpu_kernels {
  /// OpenBLAS core type, such as "Haswell"; empty without OpenBLAS.
  std::string openblas;
  /// LibTorch CPU capability: "default", "avx2" or "avx512".
  std::string libtorch;
  /// oneDNN instruction set, such as "avx2"; empty without oneDNN.
  std::string onednn;
  /// The number of threads for one tensor operation. See
  /// `caps::intra_op_threads`.
  int intra_op_threads = 1;

  friend bool operator==(const cpu_kernels&, const cpu_kernels&) = default;

  /// "Haswell (OpenBLAS), avx2 (LibTorch), avx2 (oneDNN), 2 intra-op threads".
  std::string text() const;

  /// Serializes to a JSON object.
  std::string json() const;
};

/// Parses the output of `cpu_kernels::json`.
/// @throws data_error if it is malformed
cpu_kernels parse_cpu_kernels(std::string_view json);

/// Returns the kernels that this process uses.
cpu_kernels current_cpu_kernels();

/// Returns the AVX2 kernels of the loaded libraries, which give identical
/// results on nearly every x86-64 machine since 2015.
cpu_kernels portable_cpu_kernels();

/// Whether the processor can execute these kernels.
bool can_execute(const cpu_kernels& kernels);

/// Switches this process to the given kernels. Libraries select kernels and
/// OpenMP its wait policy at load time, so a switch may re-execute the program
/// with the same arguments and not return.
/// @pre nothing has been read from standard input or written yet
/// @returns false if the processor or a library does not support the kernels
bool select_cpu_kernels(const cpu_kernels& kernels);

} // namespace caps
