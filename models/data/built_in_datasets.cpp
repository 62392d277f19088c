// The table of the built-in datasets, from which a scenario selects by name.

#include "models/data/factories.hpp"

namespace caps {

registry<dataset_factory> built_in_datasets() {
  registry<dataset_factory> result{"dataset"};
  result.add({"fashion_mnist",
              "Fashion-MNIST, 70,000 images of clothing, 1 x 28 x 28, 10 "
              "classes (Xiao, Rasul and Vollgraf 2017)",
              make_fashion_mnist_factory});
  result.add({"mnist",
              "MNIST, 70,000 handwritten digits, 1 x 28 x 28 (LeCun, Cortes "
              "and Burges 1998)",
              make_mnist_factory});
  result.add({"cifar10",
              "CIFAR-10, 60,000 photographs, 3 x 32 x 32, 10 classes "
              "(Krizhevsky 2009)",
              make_cifar10_factory});
  result.add({"cifar100",
              "CIFAR-100, 60,000 photographs, 3 x 32 x 32, 100 classes in 20 "
              "superclasses (Krizhevsky 2009)",
              make_cifar100_factory});
  result.add({"synthetic",
              "synthetic images, one Gaussian per class; needs no files",
              make_synthetic_factory});
  result.add(
    {"least_squares",
     "synthetic linear regression Ax = b, one row per sample; needs no files",
     make_least_squares_factory});
  result.add({"npz",
              "arrays x_train, y_train, x_test and y_test from numpy.savez or "
              "a directory of .npy files",
              make_npz_factory});
  result.add(
    {"safetensors",
     "arrays x_train, y_train, x_test and y_test from a safetensors file",
     make_safetensors_factory});
  result.add({"csv",
              "your own table of labels and numeric or categorical features, "
              "or a folder with train.csv and test.csv",
              make_csv_factory});
  result.add({"text",
              "next-token prediction on a text or token file, or on a folder "
              "with train and test files",
              make_text_factory});
  result.add({"tiny_shakespeare",
              "Tiny Shakespeare, 1,115,394 characters of plays, read like text "
              "(Karpathy 2015)",
              make_tiny_shakespeare_factory});
  return result;
}

} // namespace caps
