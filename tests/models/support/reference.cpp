#include "tests/models/support/reference.hpp"

#include <boost/property_tree/json_parser.hpp>
#include <boost/property_tree/ptree.hpp>

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

namespace caps::test {

namespace {

using boost::property_tree::ptree;

template <class T>
std::vector<T> read_list(const ptree& tree) {
  std::vector<T> result;
  for (const auto& [key, value] : tree)
    result.push_back(value.template get_value<T>());
  return result;
}

std::vector<vector> read_matrix(const ptree& tree) {
  std::vector<vector> result;
  for (const auto& [key, row] : tree)
    result.push_back(read_list<double>(row));
  return result;
}

std::shared_ptr<parameter_layout> read_layout(const ptree& tree) {
  auto result = std::make_shared<parameter_layout>();
  for (const auto& [key, entry] : tree) {
    auto name = entry.get<std::string>("name");
    auto shape = read_list<int64_t>(entry.get_child("shape"));
    auto kind = !name.ends_with(".weight") ? parameter_role::bias
                : shape.size() > 1         ? parameter_role::matrix
                                           : parameter_role::norm_weight;
    result->add(std::move(name), std::move(shape), kind);
  }
  return result;
}

hyper_parameters read_hyper(const ptree& tree) {
  hyper_parameters result;
  result.learning_rate = tree.get("lr", 0.0);
  result.momentum = tree.get("momentum", 0.0);
  result.dampening = tree.get("dampening", 0.0);
  result.weight_decay = tree.get("weight_decay", 0.0);
  result.nesterov = tree.get("nesterov", false);
  result.mu = tree.get("mu", 0.0);
  result.eta = tree.get("eta", 0.0);
  result.rho = tree.get("rho", 0.0);
  result.piw = tree.get("piw", 0.0);
  result.use_gcoef = tree.get("use_gcoef", false);
  result.trust = tree.get("trust_coef", 0.0);
  result.beta1 = tree.get("beta1", 0.0);
  result.beta2 = tree.get("beta2", 0.0);
  result.eps = tree.get("eps", 0.0);
  result.amsgrad = tree.get("amsgrad", false);
  result.local_steps = tree.get("local_steps", int64_t{0});
  result.inner = tree.get("inner", std::string{"sgd"});
  result.outer = tree.get("outer", std::string{});
  result.outer_lr = tree.get("outer_lr", 0.0);
  result.outer_momentum = tree.get("outer_momentum", 0.0);
  result.outer_nesterov = tree.get("outer_nesterov", false);
  result.outer_beta1 = tree.get("outer_beta1", 0.0);
  result.outer_beta2 = tree.get("outer_beta2", 0.0);
  result.outer_eps = tree.get("outer_eps", 0.0);
  result.outer_delay = tree.get("outer_delay", int64_t{1});
  result.outer_activation = tree.get("outer_activation", 0.0);
  result.slow_lr = tree.get("slow_lr", 0.0);
  result.slow_momentum = tree.get("slow_momentum", 0.0);
  result.share = tree.get("share", 0.0);
  result.step_size = tree.get("step_size", 0.0);
  result.moving_rate = tree.get("moving_rate", 0.0);
  result.fragments = tree.get("fragments", int64_t{1});
  result.overlap = tree.get("overlap", int64_t{0});
  result.mix = tree.get("mix", 0.0);
  return result;
}

/// Reads a single-node file, whose arrays have no node dimension.
void read_single(const ptree& tree, reference& result) {
  result.neighbors.resize(1);
  result.losses.push_back(
    {read_matrix(tree.get_child("A")), read_list<double>(tree.get_child("b"))});
  result.start.push_back(read_list<double>(tree.get_child("x0")));
  for (const auto& [key, row] : tree.get_child("trajectory"))
    result.trajectory.push_back({read_list<double>(row)});
}

void read_cluster(const ptree& tree, reference& result) {
  result.nodes = tree.get<size_t>("nodes");
  for (size_t i = 0; i < result.nodes; ++i)
    result.neighbors.push_back(read_list<int64_t>(
      tree.get_child("neighbours").get_child(std::to_string(i))));
  result.mixing = tree.get("mixing", std::string{"uniform"});
  result.interval = tree.get("interval", int64_t{0});
  result.round = tree.get("round", int64_t{0});
  if (result.round > 0)
    for (const auto& [key, row] : tree.get_child("initiates")) {
      auto x = read_list<int64_t>(row);
      result.initiates.push_back({x.at(0), x.at(1), x.at(2)});
    }
  for (const auto& [key, a] : tree.get_child("problem.A"))
    result.losses.push_back({read_matrix(a), {}});
  auto b = read_matrix(tree.get_child("problem.b"));
  for (size_t i = 0; i < result.nodes; ++i)
    result.losses.at(i).b = b.at(i);
  result.start = read_matrix(tree.get_child("problem.x0"));
  for (const auto& [key, step] : tree.get_child("trajectory"))
    result.trajectory.push_back(read_matrix(step));
  if (auto center = tree.get_child_optional("center"))
    result.center = read_matrix(*center);
}

void add_files(const std::filesystem::path& folder,
               std::vector<std::filesystem::path>& result) {
  if (!std::filesystem::is_directory(folder))
    throw std::runtime_error("reference directory not found: "
                             + folder.string());
  auto first = static_cast<std::ptrdiff_t>(result.size());
  for (const auto& entry : std::filesystem::directory_iterator{folder})
    if (entry.path().extension() == ".json")
      result.push_back(entry.path());
  std::sort(result.begin() + first, result.end());
}

} // namespace

std::filesystem::path reference_folder() {
  // A link beside the test program, which may have moved to a GPU's machine.
  return std::filesystem::read_symlink("/proc/self/exe")
    .replace_filename("reference");
}

reference read_reference(const std::filesystem::path& file) {
  ptree tree;
  boost::property_tree::read_json(file.string(), tree);
  reference result;
  result.name = file.stem().string();
  result.protocol = tree.get<std::string>("protocol");
  result.layout = read_layout(tree.get_child("layout"));
  result.hyper = read_hyper(tree.get_child("hyper"));
  if (tree.find("nodes") != tree.not_found())
    read_cluster(tree, result);
  else
    read_single(tree, result);
  return result;
}

std::vector<std::filesystem::path> reference_files() {
  std::vector<std::filesystem::path> result;
  add_files(reference_folder(), result);
  if (auto folder = std::getenv("CAPS_REFERENCE_DIR"); folder && *folder)
    add_files(folder, result);
  return result;
}

reference built_in_reference(const std::string& name) {
  return read_reference(reference_folder() / (name + ".json"));
}

vector minimizer(const reference& ref, const vector& weights) {
  auto n = ref.start[0].size();
  // The normal equations of all nodes, the right-hand side as last column.
  std::vector<vector> m(n, vector(n + 1));
  for (size_t node = 0; node < ref.nodes; ++node) {
    const auto& loss = ref.losses[node];
    for (size_t r = 0; r < loss.a.size(); ++r)
      for (size_t i = 0; i < n; ++i) {
        auto factor = weights[node] * loss.a[r][i];
        for (size_t j = 0; j < n; ++j)
          m[i][j] += factor * loss.a[r][j];
        m[i][n] += factor * loss.b[r];
      }
  }
  for (size_t i = 0; i < n; ++i) {
    auto pivot = i;
    for (auto r = i; r < n; ++r)
      if (std::abs(m[r][i]) > std::abs(m[pivot][i]))
        pivot = r;
    std::swap(m[i], m[pivot]);
    for (size_t r = 0; r < n; ++r) {
      if (r == i)
        continue;
      auto factor = m[r][i] / m[i][i];
      for (auto j = i; j <= n; ++j)
        m[r][j] -= factor * m[i][j];
    }
  }
  vector result(n);
  for (size_t i = 0; i < n; ++i)
    result[i] = m[i][n] / m[i][i];
  return result;
}

} // namespace caps::test
