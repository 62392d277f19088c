#pragma once

#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"
#include "models/nets/net.hpp"

#include <memory>
#include <string>

namespace caps {

/// The options of `model.name = "torchscript"`. Python workers load the file,
/// so there is no C++ model to make.
struct torchscript_options final : net_factory {
  std::string file;
  file_digest digest;
  bool fresh = false;

  void describe(option_visitor& visitor) override {
    visitor.code_file(
      "file", file,
      "a module saved by torch.jit.save; Python workers execute it");
    digest.describe(visitor, "digest", "model.file", file);
    visitor.boolean(
      "fresh", fresh,
      "reinitialize linear, convolution, recurrent, embedding and "
      "normalization layers; other parameters keep their saved values");
  }

  std::shared_ptr<const net> make(const data_shape&) const override {
    throw input_error("a TorchScript model runs only in a Python worker");
  }
};

} // namespace caps
