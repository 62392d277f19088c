// The table of the built-in models, from which a scenario selects by name.

#include "models/nets/classic_cnns.hpp"
#include "models/nets/gpt.hpp"
#include "models/nets/least_squares.hpp"
#include "models/nets/logistic.hpp"
#include "models/nets/mlp.hpp"
#include "models/nets/net.hpp"
#include "models/nets/resnet.hpp"
#include "models/nets/vgg.hpp"

#include <functional>
#include <memory>
#include <string>

namespace caps {

namespace {

using net_ptr = std::shared_ptr<const net>;
using make_factory = std::function<std::unique_ptr<net_factory>()>;

/// Holds the options of a model, and passes them to the function that makes it.
template <class Options>
class option_factory final : public net_factory {
public:
  using maker = std::function<net_ptr(const data_shape&, const Options&)>;

  explicit option_factory(maker f) : make_(std::move(f)) {}

  void describe(option_visitor& visitor) override {
    options_.describe(visitor);
  }

  net_ptr make(const data_shape& data) const override {
    return make_(data, options_);
  }

private:
  maker make_;
  Options options_;
};

template <class Options>
make_factory with_options(const typename option_factory<Options>::maker& f) {
  return [f] { return std::make_unique<option_factory<Options>>(f); };
}

struct no_options {
  void describe(option_visitor&) {}
};

make_factory plain(const std::function<net_ptr(const data_shape&)>& f) {
  return with_options<no_options>(
    [f](const data_shape& data, no_options) { return f(data); });
}

make_factory resnet(const std::string& name, const resnet_depth& depth) {
  return plain(std::bind_front(make_resnet, name, depth));
}

make_factory group_resnet(const std::string& name, const resnet_depth& depth) {
  return with_options<group_resnet_options>(
    std::bind_front(make_group_resnet, name, depth));
}

make_factory vgg(const std::string& name, const vgg_depth& depth) {
  return with_options<vgg_options>(std::bind_front(make_vgg, name, depth));
}

} // namespace

registry<net_factory> built_in_nets() {
  registry<net_factory> nets{"model"};
  auto add
    = [&](const char* name, const char* doc, const make_factory& factory) {
        nets.add({name, doc, factory});
      };
  add("logistic", "multinomial logistic regression", plain(make_logistic));
  add("mlp", "multi-layer perceptron with ReLU",
      with_options<mlp_options>(make_mlp));
  add("lenet5", "LeNet-5 with ReLU and max pooling (LeCun et al. 1998)",
      with_options<lenet5_options>(make_lenet5));
  add("cnn1", "CNN of PyTorch's MNIST example", plain(make_cnn1));
  add("cnn2", "cnn1 adapted to CIFAR (EPFL OptML project)", plain(make_cnn2));
  add("resnet18", "ResNet-18 for CIFAR, batch norm (He et al. 2016)",
      resnet("resnet18", resnet18_depth));
  add("resnet50", "ResNet-50 for CIFAR, batch norm (He et al. 2016)",
      resnet("resnet50", resnet50_depth));
  add("resnet10_gn", "ResNet-10, group norm, dropout (ETRI, NTT)",
      group_resnet("resnet10_gn", resnet10_depth));
  add("resnet18_gn", "ResNet-18, group norm, dropout (ETRI, NTT)",
      group_resnet("resnet18_gn", resnet18_depth));
  add("resnet34_gn", "ResNet-34, group norm, dropout (ETRI as resnet32, NTT)",
      group_resnet("resnet34_gn", resnet34_depth));
  add("resnet50_gn", "ResNet-50, group norm, dropout (ETRI, NTT)",
      group_resnet("resnet50_gn", resnet50_depth));
  add("alexnet", "AlexNet for 32 x 32 pixels (Krizhevsky et al. 2012)",
      with_options<alexnet_options>(make_alexnet));
  add("vgg11", "VGG-11 for 32 x 32 pixels (Simonyan and Zisserman 2015)",
      vgg("vgg11", vgg11_depth));
  add("vgg13", "VGG-13 for 32 x 32 pixels (Simonyan and Zisserman 2015)",
      vgg("vgg13", vgg13_depth));
  add("vgg16", "VGG-16 for 32 x 32 pixels (Simonyan and Zisserman 2015)",
      vgg("vgg16", vgg16_depth));
  add("gpt",
      "decoder-only transformer language model, as in nanoGPT (Radford et al. "
      "2019)",
      with_options<gpt_options>(make_gpt));
  add("least_squares",
      "linear least squares, a convex problem with a known minimizer",
      with_options<least_squares_options>(make_least_squares));
  return nets;
}

} // namespace caps
