#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <map>
#include <string>

namespace caps::test {

/// An array as numpy.save writes it.
std::string npy_of(const at::Tensor& x);

/// An .npz file as numpy.savez writes it, or savez_compressed.
void write_npz(const std::filesystem::path& file,
               const std::map<std::string, at::Tensor>& arrays,
               bool compressed = false);

} // namespace caps::test
