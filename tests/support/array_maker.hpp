#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <map>
#include <string>

namespace caps::test {

/// Serializes `tensor` in the .npy format of numpy.save.
std::string npy_of(const at::Tensor& tensor);

/// Writes an .npz file like numpy.savez or numpy.savez_compressed.
void write_npz(const std::filesystem::path& file,
               const std::map<std::string, at::Tensor>& arrays,
               bool compressed = false);

} // namespace caps::test
