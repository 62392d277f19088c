#pragma once

#include "models/data/dataset.hpp"

#include <memory>

namespace caps {

// Factories for `built_in_datasets()`.

std::unique_ptr<dataset_factory> make_mnist_factory();
std::unique_ptr<dataset_factory> make_fashion_mnist_factory();
std::unique_ptr<dataset_factory> make_cifar10_factory();
std::unique_ptr<dataset_factory> make_cifar100_factory();
std::unique_ptr<dataset_factory> make_synthetic_factory();
std::unique_ptr<dataset_factory> make_least_squares_factory();
std::unique_ptr<dataset_factory> make_npz_factory();
std::unique_ptr<dataset_factory> make_safetensors_factory();
std::unique_ptr<dataset_factory> make_csv_factory();
std::unique_ptr<dataset_factory> make_text_factory();
std::unique_ptr<dataset_factory> make_tiny_shakespeare_factory();

} // namespace caps
