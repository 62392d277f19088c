// Finds the first abnormal value of a run that diverged. The recorded events
// hold each gradient's loss and norm, which gives the event. Its batch, tensor
// and handler are not recorded, and come from re-executing the events before
// it. A position is the sequence number of the last handled event.

#include "runtime/recording/replay/abnormal_value.hpp"

#include "actors/protocols/core/handler_scope.hpp"
#include "messages/base/printable.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/replay/rerun_states.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <utility>

namespace caps {

namespace {

// -- the recorded events ------------------------------------------------------

/// A loss or gradient norm is abnormal above this multiple of the initial one.
constexpr double abnormal_growth = 100;

/// Returns the median magnitude of a column over the gradients that began
/// before any had ended, and so used the initial weights. The median keeps bad
/// data on a few nodes from setting the standard. Returns 0 without values.
double initial_magnitude(recording_file& file, const char* column) {
  query rows{file,
             fmt::format("SELECT abs({0}) FROM event WHERE kind = "
                         "'gradient_ready' AND {0} != 0 AND cause < (SELECT "
                         "min(sequence) FROM event WHERE kind = "
                         "'gradient_ready') ORDER BY 1",
                         column)};
  std::vector<double> values;
  while (rows.next())
    values.push_back(rows.real(0).value_or(0));
  return values.empty() ? 0 : values[(values.size() - 1) / 2];
}

/// Describes a value if it is abnormal, and otherwise returns nothing.
std::string symptom_of(const char* name, double value, double initial) {
  if (!std::isfinite(value))
    return fmt::format("the {} is not finite", name);
  if (initial > 0 && std::abs(value) > abnormal_growth * initial)
    return fmt::format("the {} is {:.3g}, after {:.3g} at the start", name,
                       value, initial);
  return {};
}

/// A node discards a non-finite result before its event records it, so only the
/// log has it. Returns the symptoms by event.
std::map<int64_t, std::string> discarded_results(recording_file& file) {
  std::map<int64_t, std::string> result;
  for (query notes{file, "SELECT sequence, text FROM note"}; notes.next();) {
    auto event = notes.number(0);
    if (auto text = notes.text(1); text.contains(": its training loss is "))
      result[event] = "the training loss is not finite";
    else if (text.contains(": its gradient is not finite"))
      result[event] = "the gradient is not finite";
  }
  return result;
}

/// Returns the first gradient with an abnormal result, up to event `until`.
std::optional<abnormal_value> first_abnormal_gradient(recording_file& file,
                                                      int64_t until) {
  auto initial_loss = initial_magnitude(file, "loss");
  auto initial_norm = initial_magnitude(file, "norm");
  auto discarded = discarded_results(file);
  query rows{file, fmt::format("SELECT {} FROM event WHERE sequence <= ? AND "
                               "kind = 'gradient_ready' ORDER BY sequence",
                               event_columns)};
  for (rows.bind(until); rows.next();) {
    auto row = event_of(rows);
    auto symptom
      = symptom_of("training loss", row.loss.value_or(0), initial_loss);
    // SQLite stores NaN as NULL. A loss without a gradient has no digest.
    if (symptom.empty() && row.loss && row.digest != 0)
      symptom
        = symptom_of("gradient norm", row.norm.value_or(NAN), initial_norm);
    if (auto i = discarded.find(row.sequence); i != discarded.end())
      symptom = i->second;
    if (!symptom.empty())
      return abnormal_value{row.sequence, row.destination, row.step + 1,
                            symptom, /*is_of_gradient=*/true};
  }
  return std::nullopt;
}

/// Returns the event in which a node raised the error that ended the run.
std::optional<abnormal_value> event_of_error(recording_file& file,
                                             const std::string& error_text) {
  query notes{file, "SELECT sequence FROM note WHERE kind = 'failure' AND "
                    "instr(?, text) > 0 ORDER BY sequence"};
  if (!notes.bind(error_text).next())
    return std::nullopt;
  auto row = find_event(file, notes.number(0));
  if (!row)
    return std::nullopt;
  return abnormal_value{row->sequence, row->destination, row->node_step,
                        "the node found that it had diverged"};
}

// -- re-execution -------------------------------------------------------------

double l2_norm_of(const at::Tensor& tensor) {
  return tensor.to(at::kDouble).norm().item<double>();
}

/// How one handler changed the L2 norm of a node's weights.
struct weight_change {
  /// Empty for the runtime's own work, such as an optimizer step.
  std::string handler;
  /// The node's step in progress, counted from 1.
  int64_t step = 0;
  double before = 0;
  double after = 0;

  double growth() const { return after - before; }

  std::string author() const {
    return handler.empty() ? "The runtime's update"
                           : fmt::format("The handler '{}'", handler);
  }
};

/// Attributes each change of the weights on this thread to the innermost
/// running handler.
class weight_watch final : public handler_observer {
public:
  void enter(node_context& node, std::string_view handler) override {
    measure(node);
    running_.push_back({std::string{handler}, node.step() + 1});
  }

  void leave(node_context& node) override {
    measure(node);
    running_.pop_back();
  }

  /// Returns the changes since the last call, oldest first.
  std::vector<weight_change> take() { return std::exchange(changes_, {}); }

private:
  void measure(node_context& node) {
    // A tensor that is held here is never modified, so a change replaces it.
    auto before = std::exchange(weights_, node.parameters().weights().read());
    if (running_.empty() || weights_.is_same(before))
      return;
    auto& change = changes_.emplace_back(running_.back());
    change.before = l2_norm_of(before);
    change.after = l2_norm_of(weights_);
  }

  /// The nested handlers, outermost first, without norms.
  std::vector<weight_change> running_;
  at::Tensor weights_;
  std::vector<weight_change> changes_;
};

/// Returns the name of the first entry of which the boolean vector `is_valid`
/// has a false element; empty if there is none.
template <class Entries>
std::string first_invalid(const Entries& entries, const at::Tensor& is_valid) {
  for (const auto& entry : entries)
    if (!is_valid.narrow(0, entry.offset, entry.numel)
           .all()
           .template item<bool>())
      return entry.name;
  return {};
}

/// Completes an `abnormal_value` by re-execution.
class value_examination {
public:
  value_examination(recording_file& file, const run_plan& plan, size_t threads,
                    abnormal_value& value)
    : file_(file), plan_(plan), value_(value),
      // With no `memory` for its cache, only each node's newest state is kept.
      states_(file, plan,
              {.threads = threads, .memory = 0, .snapshot_memory = 1 << 27}) {}

  void run() {
    // A gradient depends on the changes of the weights between the start of
    // the node's previous gradient and its own start.
    auto row = find_event(file_, value_.event).value();
    auto previous = find_event(
      file_, states_.last_gradient_event(value_.node, value_.event - 1));
    auto since = previous ? previous->cause.value_or(0) : 0;
    // A model may have stopped being finite long before that showed, so go back
    // until all are finite.
    auto start = since;
    while (start > 0 && !are_models_finite(start))
      start = last_run_snapshot_position(file_, start).value_or(0);
    states_.node_at(value_.node, start);
    weight_watch watch;
    std::optional<weight_change> largest;
    auto has_found_model = false;
    // An abnormal gradient precedes whatever its event does to the model.
    auto until = value_.is_of_gradient ? value_.event - 1 : value_.event;
    auto last_relevant = value_.is_of_gradient ? row.cause.value_or(0) : until;
    states_.advance(until, [&](const event_row& event) {
      auto changes = watch.take();
      has_found_model = has_found_model || check_model(event, changes);
      if (event.destination == row.destination && event.sequence > since
          && event.sequence <= last_relevant)
        for (const auto& change : changes)
          if (!largest || change.growth() > largest->growth())
            largest = change;
    });
    if (!has_found_model && largest)
      add_largest_change(*largest);
    if (find_event(file_, value_.event)->kind == event_kind::gradient_ready)
      add_batch();
    if (value_.is_of_gradient)
      add_gradient_tensor();
  }

private:
  /// Returns the first of a node's weights or buffers that is not finite, or
  /// nothing. The model of a Byzantine node need not be finite.
  std::string non_finite_tensor(node_id id, int64_t position) {
    if (!plan_.nodes[static_cast<size_t>(id)].attacks.empty())
      return {};
    const auto& vectors = states_.node_at(id, position).training().vectors();
    const auto& layout = vectors.layout();
    if (auto name
        = first_invalid(layout.entries(), vectors.weights().read().isfinite());
        !name.empty() || layout.buffers().empty())
      return name;
    // A buffer may begin with infinities, as an attention mask does.
    auto buffers = vectors.all_buffers().cpu();
    auto is_valid = buffers.isfinite();
    if (const auto& start = plan_.model->describe().start.buffers;
        start.defined())
      is_valid.logical_or_(buffers.eq(start));
    return first_invalid(layout.buffers(), is_valid);
  }

  bool are_models_finite(int64_t position) {
    return std::ranges::all_of(plan_.nodes, [&](const auto& planned) {
      return non_finite_tensor(planned.id, position).empty();
    });
  }

  /// Makes the model of the event's node the first abnormal value, if it is not
  /// finite. Returns whether it did.
  bool check_model(const event_row& event,
                   const std::vector<weight_change>& changes) {
    auto tensor = non_finite_tensor(event.destination, event.sequence);
    if (tensor.empty())
      return false;
    value_ = {.event = event.sequence,
              .node = event.destination,
              .step = event.node_step,
              .symptom = tensor + " is not finite",
              .tensor = tensor};
    if (auto change = std::ranges::find_if(
          changes, [](const auto& x) { return !std::isfinite(x.after); });
        change != changes.end()) {
      value_.step = change->step;
      value_.handler = change->handler;
      value_.details.push_back(change->author() + " wrote it.");
    }
    if (event.kind == event_kind::gradient_ready)
      value_.step = event.step + 1;
    return true;
  }

  void add_largest_change(const weight_change& change) {
    value_.handler = change.handler;
    value_.details.push_back(fmt::format(
      "{} had taken the norm of the node's weights from {:.3g} to {:.3g}.",
      change.author(), change.before, change.after));
  }

  void add_batch() {
    constexpr size_t samples_shown_max = 32;
    value_.batch = states_.gradient_of(value_.event)->samples();
    auto shown = std::min(value_.batch.size(), samples_shown_max);
    value_.details.push_back(
      fmt::format("The batch has the samples {}{}.",
                  fmt::join(std::span{value_.batch}.first(shown), ", "),
                  shown < value_.batch.size()
                    ? fmt::format(" and {} more", value_.batch.size() - shown)
                    : ""));
  }

  void add_gradient_tensor() {
    double largest = -1;
    // The maximum stays at the first tensor that is not finite.
    for (const auto& part : states_.gradient(value_.node, value_.event))
      if (auto norm = l2_norm_of(part.value);
          std::isfinite(largest) && !(norm <= largest)) {
        largest = norm;
        value_.tensor = part.name;
      }
    if (!value_.tensor.empty())
      value_.details.push_back(fmt::format(
        "The gradient is {} in {}.",
        std::isfinite(largest) ? "largest" : "not finite", value_.tensor));
  }

  recording_file& file_;
  const run_plan& plan_;
  abnormal_value& value_;
  rerun_states states_;
};

} // namespace

std::string abnormal_value::summary() const {
  return fmt::format(
    "The first abnormal value is in event #{}, on node {} at step {}: {}.",
    event, node, step, symptom);
}

std::string replay_command_at(const std::filesystem::path& recording,
                              int64_t event) {
  // Keep the path from looking like an option.
  auto path = recording.string().starts_with('-') ? "." / recording : recording;
  return fmt::format("caps_runtime replay {} --at {}",
                     shell_quote(path.string()), event);
}

std::string abnormal_value::text(const std::filesystem::path& recording) const {
  auto result = summary() + "\n";
  for (const auto& sentence : details)
    result += fmt::format("  {}\n", sentence);
  return printable_lines(fmt::format("{}  To open it, run: {}\n", result,
                                     replay_command_at(recording, event)));
}

nlohmann::ordered_json
abnormal_value::json(const std::filesystem::path& recording) const {
  auto or_null = [](const std::string& name) {
    return name.empty() ? nlohmann::ordered_json()
                        : nlohmann::ordered_json(name);
  };
  return {{"event", event},
          {"node", node},
          {"step", step},
          {"batch", batch},
          {"tensor", or_null(tensor)},
          {"handler", or_null(handler)},
          {"summary", summary()},
          {"details", details},
          {"command", replay_command_at(recording, event)}};
}

std::optional<abnormal_value> find_abnormal_value(recording_file& file,
                                                  const run_end& end) {
  auto failure = end.code == exit_code::diverged
                   ? event_of_error(file, end.text)
                   : std::nullopt;
  auto gradient
    = first_abnormal_gradient(file, failure ? failure->event : file.last());
  return gradient ? gradient : failure;
}

void examine_abnormal_value(recording_file& file, const run_plan& plan,
                            size_t threads, abnormal_value& value) {
  value_examination{file, plan, threads, value}.run();
}

} // namespace caps
