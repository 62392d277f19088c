// Lists the datasets that `caps_runtime download` can fetch, and where they are
// stored.

#include "models/data/published_data.hpp"

#include "messages/base/files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <ranges>

namespace caps {

const std::map<std::string, published_dataset>& published_datasets() {
  // The image datasets have the addresses and checksums that TensorFlow
  // Datasets lists.
  static const std::map<std::string, published_dataset> result{
    {"cifar10",
     {"https://www.cs.toronto.edu/~kriz",
      {{"cifar-10-binary.tar.gz",
        "c4a38c50a1bc5f3a1c5537f2155ab9d68f9f25eb1ed8d9ddda3db29a59bca1dd"}}}},
    {"cifar100",
     {"https://www.cs.toronto.edu/~kriz",
      {{"cifar-100-binary.tar.gz",
        "58a81ae192c23a4be8b1804d68e518ed807d710a4eb253b1f2a199162a40d8ec"}}}},
    {"fashion_mnist",
     {"http://fashion-mnist.s3-website.eu-central-1.amazonaws.com",
      {{"t10k-labels-idx1-ubyte.gz",
        "67da17c76eaffca5446c3361aaab5c3cd6d1c2608764d35dfb1850b086bf8dd5"},
       {"t10k-images-idx3-ubyte.gz",
        "346e55b948d973a97e58d2351dde16a484bd415d4595297633bb08f03db6a073"},
       {"train-labels-idx1-ubyte.gz",
        "a04f17134ac03560a47e3764e11b92fc97de4d1bfaf8ba1a3aa29af54cc90845"},
       {"train-images-idx3-ubyte.gz",
        "3aede38d61863908ad78613f6a32ed271626dd12800ba2636569512369268a84"}}}},
    {"mnist",
     {"https://storage.googleapis.com/cvdf-datasets/mnist",
      {{"t10k-labels-idx1-ubyte.gz",
        "f7ae60f92e00ec6debd23a6088c31dbd2371eca3ffa0defaefb259924204aec6"},
       {"t10k-images-idx3-ubyte.gz",
        "8d422c7b0a1c1c79245a5bcf07fe86e33eeafee792b84584aec276f5a2dbc4e6"},
       {"train-labels-idx1-ubyte.gz",
        "3552534a0a558bbed6aed32b30c495cca23d567ec52cac8be1a0730e8010255c"},
       {"train-images-idx3-ubyte.gz",
        "440fcabf73cc546fa21475e81ea370265605f56be210a4024d2ca8f203523609"}}}},
    {"tiny_shakespeare",
     {"https://raw.githubusercontent.com/karpathy/char-rnn/"
      "6f9487a6fe5b420b7ca9afb0d7c078e37c1d1b4e/data/tinyshakespeare",
      {{"input.txt",
        "86c4e6aa9db7c042ec79f339dcb96d42b0075e16b8fc2e86bf0ca57e2dc565ed"}}}}};
  return result;
}

std::filesystem::path data_folder() {
  if (auto folder = std::getenv("CAPS_DATA_DIR"); folder && *folder != '\0')
    return folder;
  return cache_folder() / "datasets";
}

std::string offline_instructions(const std::string& name) {
  const auto& dataset = published_datasets().at(name);
  auto files = std::views::transform(dataset.files, &published_file::name);
  return fmt::format("without a network, first copy {} from {} to {}",
                     fmt::join(files, ", "), dataset.url,
                     (data_folder() / name).string());
}

} // namespace caps
