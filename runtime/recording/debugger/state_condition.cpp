// A predicate on node parameters for the debugger's `bisect` command: an SQL
// expression with terms such as "distance(3)", the distance of node 3 from the
// mean, or "nan(any.conv2.weight)", the most non-finite elements on any node.

#include "runtime/recording/debugger/state_condition.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "runtime/recording/debugger/commands/node_lookup.hpp"
#include "runtime/recording/debugger/event_query.hpp"
#include "runtime/recording/debugger/sql_text.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// In the order of `state_measure`.
constexpr std::array<std::string_view, 4> measure_names{"norm", "largest",
                                                        "nan", "distance"};

bool in_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

/// The function, arguments and character range of a term.
struct found_term {
  state_measure measure;
  std::string_view arguments;
  size_t begin = 0;
  size_t end = 0;
};

/// Finds the next unquoted term at or after offset `at`.
std::optional<found_term> next_term(std::string_view text, size_t at) {
  while (at < text.size()) {
    if (text[at] == '\'' || text[at] == '"') {
      auto end = text.find(text[at], at + 1);
      at = end == std::string_view::npos ? text.size() : end + 1;
      continue;
    }
    if (!in_name(text[at])) {
      ++at;
      continue;
    }
    auto end = at;
    while (end < text.size() && in_name(text[end]))
      ++end;
    auto name = std::ranges::find(measure_names, text.substr(at, end - at));
    auto open = text.find_first_not_of(' ', end);
    auto close = text.find(')', open);
    if (name != measure_names.end() && close != std::string_view::npos
        && text[open] == '(')
      return found_term{
        static_cast<state_measure>(name - measure_names.begin()),
        text.substr(open + 1, close - open - 1), at, close + 1};
    at = end;
  }
  return std::nullopt;
}

/// Formats an SQL literal. NaN becomes NULL, for which no comparison is true.
std::string sql_number(double value) {
  if (std::isnan(value))
    return "NULL";
  if (std::isinf(value))
    return value > 0 ? "9e999" : "-9e999";
  return fmt::format("({:.17g})", value);
}

double distance_of(const std::vector<double>& left,
                   const std::vector<double>& right) {
  if (left.size() != right.size())
    throw input_error(
      "distance() requires operands with the same number of elements");
  double squares = 0;
  for (size_t i = 0; i < left.size(); ++i)
    squares += (left[i] - right[i]) * (left[i] - right[i]);
  return std::sqrt(squares);
}

double measure_of(state_measure measure, const std::vector<double>& values) {
  double result = 0;
  for (auto value : values)
    if (measure == state_measure::nan)
      result += std::isfinite(value) ? 0 : 1;
    else if (measure == state_measure::largest)
      // Propagates NaN: `std::max` returns a NaN only as its first argument.
      result = std::isnan(value) ? value : std::max(result, std::abs(value));
    else
      result += value * value;
  return measure == state_measure::norm ? std::sqrt(result) : result;
}

} // namespace

state_condition::state_condition(recording_file& file, std::string text)
  : file_(file), text_(std::move(text)) {
  check_sql_text(text_);
  for (const auto& node : file.nodes())
    if (node.role != "parameter_server")
      training_.push_back(node.id);
  // SQLite cannot read tensors. Cut the terms out of the text, so that `holds`
  // can compute them and put their values in their place.
  size_t at = 0;
  while (auto found = next_term(text_, at)) {
    between_.push_back(text_.substr(at, found->begin - at));
    terms_.push_back(term_of(found->measure, found->arguments));
    terms_.back().text = text_.substr(found->begin, found->end - found->begin);
    at = found->end;
  }
  between_.push_back(text_.substr(at));
  if (terms_.empty())
    throw input_error(
      "the condition must use norm(...), largest(...), nan(...) or "
      "distance(...); use 'until' to search by event columns");
  // Evaluate with zeros, to report a syntax error before any re-execution.
  values_.assign(terms_.size(), 0);
  try {
    is_true(file_, with_values());
  } catch (const input_error& e) {
    throw input_error(
      fmt::format("invalid expression '{}': {}; only state functions, numbers "
                  "and arithmetic are allowed",
                  text_, e.what()));
  }
}

state_term state_condition::term_of(state_measure measure,
                                    std::string_view arguments) const {
  state_term result;
  result.measure = measure;
  if (auto comma = arguments.find(',');
      comma != std::string_view::npos && measure == state_measure::distance) {
    result.other = node_of(trimmed(arguments.substr(0, comma)));
    arguments.remove_prefix(comma + 1);
  }
  auto dot = arguments.find('.');
  auto selector = trimmed(arguments.substr(0, dot));
  if (dot != std::string_view::npos)
    result.layer = trimmed(arguments.substr(dot + 1));
  result.nodes = selector == "any" ? training_ : std::vector{node_of(selector)};
  if (result.nodes.empty())
    throw input_error("this recording has no training nodes");
  return result;
}

int64_t state_condition::node_of(std::string_view text) const {
  auto id = parse_number<int64_t>(text);
  if (!id)
    throw input_error(fmt::format(
      "invalid node '{}': expected a node id or 'any', optionally followed by "
      "a dot and a layer name, as in nan(any.conv1.weight)",
      text));
  return file_.node(*id).id;
}

std::string state_condition::with_values() const {
  auto result = between_.front();
  for (size_t i = 0; i < terms_.size(); ++i)
    result += sql_number(values_[i]) + between_[i + 1];
  return result;
}

bool state_condition::depends_on(int64_t node) const {
  return std::ranges::any_of(terms_, [&](const state_term& term) {
    auto mean = term.measure == state_measure::distance && term.other < 0
                && std::ranges::contains(training_, node);
    return mean || term.other == node
           || std::ranges::contains(term.nodes, node);
  });
}

bool state_condition::holds(node_states& states, int64_t event) {
  for (size_t i = 0; i < terms_.size(); ++i)
    values_[i] = value_of(terms_[i], states, event);
  return is_true(file_, with_values());
}

double state_condition::value_of(const state_term& term, node_states& states,
                                 int64_t event) {
  auto largest = -std::numeric_limits<double>::infinity();
  std::vector<double> from;
  if (term.measure == state_measure::distance)
    from = term.other < 0 ? mean_of(term.layer, states, event)
                          : vector_of(term.other, term.layer, states, event);
  for (auto node : term.nodes) {
    const auto& values = vector_of(node, term.layer, states, event);
    auto value = term.measure == state_measure::distance
                   ? distance_of(values, from)
                   : measure_of(term.measure, values);
    if (std::isnan(value))
      return value;
    largest = std::max(largest, value);
  }
  return largest;
}

const std::vector<double>& state_condition::vector_of(int64_t node,
                                                      const std::string& layer,
                                                      node_states& states,
                                                      int64_t event) {
  auto& layers = cache_[node];
  if (auto found = layers.find(layer); found != layers.end())
    return found->second;
  auto state = states.find(state_kind::weights, node, event);
  if (!state)
    throw input_error(
      fmt::format("no weights are available for node {}", node));
  std::vector<double> values;
  if (layer.empty())
    for (const auto& part : state->parts)
      values.insert(values.end(), part.values.begin(), part.values.end());
  else
    values = part_of(*state, layer).values;
  return layers[layer] = std::move(values);
}

std::vector<double> state_condition::mean_of(const std::string& layer,
                                             node_states& states,
                                             int64_t event) {
  std::vector<double> sum;
  for (auto node : training_) {
    const auto& weights = vector_of(node, layer, states, event);
    sum.resize(weights.size());
    std::ranges::transform(sum, weights, sum.begin(), std::plus<>{});
  }
  for (auto& element : sum)
    element /= static_cast<double>(training_.size());
  return sum;
}

} // namespace caps
