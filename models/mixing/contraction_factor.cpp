// Computes the second largest singular value and the smallest eigenvalue of a
// mixing matrix W by deflated Lanczos iteration, for graphs with many thousands
// of nodes. The former is the contraction factor; 1 minus it is the spectral
// gap.
//
// Let p be the stationary distribution (p W = p) and P = diag(p). Then S =
// P^(1/2) W P^(-1/2) has singular value 1 with left and right vector sqrt(p),
// and its action on the orthogonal complement determines how mixing shrinks the
// consensus distance. Lanczos runs on S^T S in that subspace. Projecting out
// sqrt(p) in every step suppresses rounding errors; the largest eigenvalue
// needs no other reorthogonalization (Paige 1980). For symmetric S, the
// smallest eigenvalue follows from the largest of (I - S)/2.

#include "messages/base/errors.hpp"
#include "messages/base/random_stream.hpp"
#include "models/mixing/mixing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>

namespace caps {

namespace {

using numbers = std::vector<double>;

double dot(const numbers& x, const numbers& y) {
  return std::inner_product(x.begin(), x.end(), y.begin(), 0.0);
}

void add_scaled(numbers& y, double a, const numbers& x) {
  for (size_t i = 0; i < y.size(); ++i)
    y[i] += a * x[i];
}

bool doubly_stochastic(const mixing_matrix& w) {
  try {
    check_doubly_stochastic(w);
    return true;
  } catch (const input_error&) {
    return false;
  }
}

/// Returns the element-wise square root of the stationary distribution, a unit
/// vector.
numbers sqrt_stationary_distribution(const mixing_matrix& w) {
  auto n = w.graph.size();
  numbers p(n, 1.0);
  if (!doubly_stochastic(w)) {
    // Propagate p from node 0 by detailed balance, p_i W_ij = p_j W_ji.
    std::fill(p.begin() + 1, p.end(), 0.0);
    std::vector<size_t> open{0};
    while (!open.empty()) {
      auto i = open.back();
      open.pop_back();
      for (auto neighbor : w.graph[i]) {
        auto j = static_cast<size_t>(neighbor);
        auto back = weight_between(w, j, i);
        if (p[j] != 0 || back == 0)
          continue;
        p[j] = p[i] * weight_between(w, i, j) / back;
        open.push_back(j);
      }
    }
    // That traversal has used only a spanning tree. The result is valid only if
    // detailed balance holds on all edges.
    for_each_weight(w, [&](size_t i, size_t j, double weight) {
      auto there = p[i] * weight;
      auto back = p[j] * weight_between(w, j, i);
      if (!(std::abs(there - back) <= 1e-9 * there))
        throw input_error("cannot compute the contraction factor: the mixing "
                          "matrix is neither doubly stochastic nor reversible");
    });
  }
  for (auto& element : p)
    element = std::sqrt(element);
  auto norm = std::sqrt(dot(p, p));
  for (auto& element : p)
    element /= norm;
  return p;
}

/// y = S x.
void apply(const mixing_matrix& w, const numbers& root, const numbers& x,
           numbers& y) {
  for (size_t i = 0; i < x.size(); ++i)
    y[i] = w.self[i] * x[i];
  for_each_weight(w, [&](size_t i, size_t j, double a) {
    y[i] += a * (root[i] / root[j]) * x[j];
  });
}

/// y = S^T x.
void apply_transposed(const mixing_matrix& w, const numbers& root,
                      const numbers& x, numbers& y) {
  for (size_t i = 0; i < x.size(); ++i)
    y[i] = w.self[i] * x[i];
  for_each_weight(w, [&](size_t i, size_t j, double a) {
    y[j] += a * (root[i] / root[j]) * x[i];
  });
}

/// The largest eigenvalue of the symmetric tridiagonal matrix with diagonal
/// `a` and off-diagonal `b`, known to lie in [0, 1] up to rounding: bisection
/// on the signs of the leading minors (Sturm).
double largest_eigenvalue(const numbers& a, const numbers& b) {
  auto all_below = [&](double bound) {
    double pivot = bound - a[0];
    for (size_t k = 1; pivot > 0 && k < a.size(); ++k)
      pivot = bound - a[k] - b[k - 1] * b[k - 1] / pivot;
    return pivot > 0;
  };
  double low = 0;
  double high = 1 + 1e-9;
  for (;;) {
    auto middle = low + (high - low) / 2;
    if (middle <= low || middle >= high || high - low < 1e-16)
      return middle;
    (all_below(middle) ? high : low) = middle;
  }
}

/// Removes the component along `root` from `x`, and returns the remaining norm.
double project_out(const numbers& root, numbers& x) {
  add_scaled(x, -dot(x, root), root);
  return std::sqrt(dot(x, x));
}

/// The largest eigenvalue of a symmetric operator, `apply(x, y)` with y = A x,
/// whose eigenvalues lie in [0, 1], in the space orthogonal to `root`. Stops
/// when `settled(last, now)` holds for two approximations some steps apart.
template <class Apply, class Settled>
double largest_deflated_eigenvalue(const numbers& root, Apply apply,
                                   Settled settled) {
  auto n = root.size();
  // A random start has a component along every eigenvector; the fixed seed
  // makes the result reproducible.
  random_stream stream{1};
  numbers q(n);
  std::generate(q.begin(), q.end(), [&] { return stream.normal(); });
  auto norm = project_out(root, q);
  numbers previous(n), next(n), diagonal, off_diagonal;
  double beta = 0;
  double result = 0;
  size_t check_at = 16;
  constexpr size_t steps_max = 100'000;
  for (size_t step = 1; step <= steps_max; ++step) {
    // Extend the orthonormal basis by one vector. In this basis, the operator
    // is a small tridiagonal matrix with about the same largest eigenvalue.
    for (auto& element : q)
      element /= norm;
    apply(q, next);
    add_scaled(next, -beta, previous);
    auto alpha = dot(next, q);
    add_scaled(next, -alpha, q);
    norm = project_out(root, next);
    diagonal.push_back(alpha);
    // A vanishing norm means that the Krylov space is exhausted and the result
    // is exact. Otherwise check at growing intervals, because each check costs
    // a bisection.
    auto done = norm < 1e-14;
    if (done || step == check_at) {
      auto last = result;
      result = largest_eigenvalue(diagonal, off_diagonal);
      if (done || settled(last, result))
        return result;
      check_at += check_at / 4;
    }
    beta = norm;
    off_diagonal.push_back(beta);
    previous.swap(q);
    q.swap(next);
  }
  return result;
}

} // namespace

double contraction_factor(const mixing_matrix& w, int64_t work_max) {
  check_connected(w.graph);
  if (w.graph.size() < 2)
    return 0;
  auto root = sqrt_stationary_distribution(w);
  numbers between(w.graph.size());
  auto pass = static_cast<int64_t>(w.graph.size());
  for (const auto& list : w.graph)
    pass += static_cast<int64_t>(list.size());
  int64_t work = 0;
  // The squared singular values of S are the eigenvalues of S^T S.
  auto square = largest_deflated_eigenvalue(
    root,
    [&](const numbers& x, numbers& y) {
      work += pass;
      if (work > work_max)
        throw input_error(fmt::format("cannot compute the spectral gap: this "
                                      "graph of {} nodes mixes too slowly",
                                      w.graph.size()));
      apply(w, root, x, between);
      apply_transposed(w, root, between, y);
    },
    [](double last, double now) {
      auto factor = std::sqrt(now);
      return std::abs(factor - std::sqrt(last)) <= 1e-10 * (1 - factor);
    });
  return std::sqrt(square);
}

double smallest_eigenvalue(const mixing_matrix& w) {
  check_connected(w.graph);
  if (w.graph.size() < 2)
    return 1;
  if (doubly_stochastic(w))
    check_symmetric(w);
  auto root = sqrt_stationary_distribution(w);
  // (I - S)/2 reverses the spectrum and maps it into [0, 1].
  auto largest = largest_deflated_eigenvalue(
    root,
    [&](const numbers& x, numbers& y) {
      apply(w, root, x, y);
      for (size_t i = 0; i < x.size(); ++i)
        y[i] = (x[i] - y[i]) / 2;
    },
    [](double last, double now) { return std::abs(now - last) <= 1e-11; });
  return 1 - 2 * largest;
}

} // namespace caps
