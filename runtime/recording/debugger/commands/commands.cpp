// The table of all debugger commands, with their help texts and completions.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/series.hpp"
#include "runtime/recording/format/near_miss.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace caps {

namespace {

using completion_list = std::vector<std::string>;

void add_columns(const session& debugger, completion_list& to) {
  auto columns = event_query_columns(debugger.file());
  to.insert(to.end(), columns.begin(), columns.end());
  for (auto word : {"and", "or", "not", "between", "is", "null", "in", "like"})
    to.emplace_back(word);
}

void add_nodes(const session& debugger, completion_list& to) {
  for (const auto& node : debugger.file().nodes())
    to.push_back(std::to_string(node.id));
}

completion_list complete_stride(const session&) {
  return {"event", "step", "round", "epoch"};
}

completion_list complete_position(const session& debugger) {
  completion_list result{"event", "step", "round", "epoch", "start", "end"};
  for (const auto& [name, position] : debugger.marks())
    result.push_back(name);
  return result;
}

completion_list complete_condition(const session& debugger) {
  completion_list result{"at", "by", "last", "next"};
  add_columns(debugger, result);
  return result;
}

completion_list complete_state(const session&) {
  return {"norm(", "largest(", "nan(", "distance("};
}

completion_list complete_node(const session& debugger) {
  completion_list result{"weights", "buffers", "grad",    "optimizer", "state",
                         "batch",   "inbox",   "options", "message"};
  add_nodes(debugger, result);
  return result;
}

completion_list complete_plot(const session& debugger) {
  auto result = series_names(debugger.file());
  for (auto word : {"state", "--x", "--png", "--svg", "time", "step", "epoch"})
    result.emplace_back(word);
  add_nodes(debugger, result);
  return result;
}

completion_list complete_export(const session& debugger) {
  completion_list result{"metrics", "events", "trace"};
  add_columns(debugger, result);
  return result;
}

completion_list complete_switch(const session&) {
  return {"on", "off"};
}

completion_list complete_help(const session&) {
  auto result = command_names();
  result.emplace_back("conditions");
  return result;
}

constexpr std::string_view conditions_help
  = R"(A condition is an SQL expression that selects events:

  kind = 'gradient' and staleness > 4
  node = 2 and state is not null          (its parameters changed)
  source = 0 and time - sent > 30e6       (more than 30 ms in flight)
  seconds > 1.5                           (numbers have no units)
  test_acc > 0.7                          (when it was reported; 0.7 is 70 %)

Columns:
  sequence         event number
  time, seconds    simulated or elapsed time, in nanoseconds and in seconds
  wall             wall-clock nanoseconds since the recording started
  kind             parameters, gradient, dual, ...: a message; gradient_ready: a
                   node's own computation; timer, start, stop, evaluation_due,
                   transfer_progress
  source           sending node (-1: none)
  destination, node  receiving node; use source to select a worker's gradients
  message          per-sender sequence number
  step, version    sender's step and parameter version
  staleness        at a server: its steps since it sent that version, where an
                   update from 10 local steps counts as 10; at a peer: the
                   steps by which the sender was behind, at least 0
  bytes            serialized message size
  digest, state    hash of the message; hash of the receiver's new parameters,
                   if they changed
  node_step        receiver's step count after the event
  loss, norm       one batch's loss and gradient norm; the metric train_loss is
                   the mean loss between two evaluations
  cause, sent      event that sent the message; send time
  waited           seconds that the node had waited, if this event ended a wait
  waited_for       the node whose work took most of that wait; null if the
                   network or a timer did
  epoch            epoch of the reported metrics
  global_step      replaces epoch if the run counts steps, rounds or intervals
)";

constexpr std::array commands{
  replay_command{"step", "step [n] [event|step|round|epoch]",
                 "Move forward by n events, steps, rounds or epochs.",
                 "The default is one event: one message handled by one node. A "
                 "step is a local\n"
                 "update of any node (a new version at a parameter server). A "
                 "round ends when all\n"
                 "training nodes have completed its steps, an epoch when its "
                 "metrics are reported.",
                 step_command, complete_stride},
  replay_command{"back", "back [n] [event|step|round|epoch]",
                 "Move backward by n events, steps, rounds or epochs.", "",
                 back_command, complete_stride},
  replay_command{"goto",
                 "goto <time|event N|step N|round N|epoch N|start|end|mark>",
                 "Jump to a time, event, step, round, epoch or bookmark.",
                 "A time has a unit (1.5s, 300ms) and counts from the start of "
                 "the run; a plain\n"
                 "number is an event. For a step, round or epoch, the target "
                 "is the event at which\n"
                 "the last training node finished it.",
                 goto_command, complete_position},
  replay_command{"until", "until <condition>",
                 "Move to the next event that matches a condition.",
                 "See 'help conditions'.", until_command, complete_condition},
  replay_command{"until-back", "until-back <condition>",
                 "Move to the previous event that matches a condition.",
                 "See 'help conditions'.", until_back_command,
                 complete_condition},
  replay_command{"break", "break [condition]",
                 "Set a breakpoint on a condition, or list the breakpoints.",
                 "See 'help conditions'.", break_command, complete_condition},
  replay_command{"delete", "delete [n]", "Delete a breakpoint, or all of them.",
                 "", delete_command, nullptr},
  replay_command{"continue", "continue",
                 "Move to the next breakpoint, or to the end.", "",
                 continue_command, nullptr},
  replay_command{"reverse-continue", "reverse-continue",
                 "Move to the previous breakpoint, or to the start.", "",
                 reverse_continue_command, nullptr},
  replay_command{
    "bisect", "bisect <state condition>",
    "Find the first event after which parameters meet a condition.",
    "bisect distance(3) > 1              (node 3 from the mean of all nodes)\n"
    "bisect distance(0, 2.fc1.bias) > 1  (node 0 from node 2, in this layer)\n"
    "bisect nan(any.conv2.weight)        (number of non-finite elements)\n"
    "bisect norm(1) > 50 and largest(1.fc1.bias) > 2\n\n"
    "A node is an id, or 'any' for the maximum over all training nodes. "
    "Otherwise the\n"
    "syntax is that of 'help conditions', without columns. Once true, the "
    "condition\n"
    "must stay true: the command does a binary search over the run snapshots, "
    "then\n"
    "checks each event between two of them. Turns 'exact' on.",
    bisect_command, complete_state},
  replay_command{"where", "where", "Show the current position.", "",
                 where_command, nullptr},
  replay_command{
    "nodes", "nodes", "List all nodes, their progress, and what they wait for.",
    "A wait is followed back to its cause, as in the time breakdown:\n"
    "  waiting   for the computation of another node, which may be no "
    "neighbor\n"
    "  latency   for a message that is crossing the latency of its route\n"
    "  transfer  for a message that is being transmitted or queued\n"
    "  timer     for a timer, such as the timeout for a lost message\n"
    "A node is idle if it has not started, has finished, sits out a round, or\n"
    "never continues. A federated client is offline if its availability trace\n"
    "says so. 'since' is the start of the whole wait.",
    nodes_command, nullptr},
  replay_command{
    "show",
    "show <node> [weights|buffers|grad|optimizer|state "
    "[layer]|batch|inbox|options], show message [event]",
    "Inspect the state of a node, or the fields of a message.",
    "Values come from the latest snapshot up to the current position; the "
    "output\n"
    "names its event. For values at the current event, and for gradients and\n"
    "optimizer state, see 'help exact'.\n"
    "'inbox' lists messages that were sent to the node but not yet handled.\n"
    "'batch' lists the samples of the node's last gradient, each with its own\n"
    "loss and gradient norm at that gradient's parameters.\n"
    "'state' lists what the protocol declares; dual[2] belongs to neighbor 2.\n"
    "'batch', 'state' and 'message' turn 'exact' on.",
    show_command, complete_node},
  replay_command{"diff", "diff <node> <node>",
                 "Compare the weights of two nodes, layer by layer.", "",
                 diff_command, complete_node},
  replay_command{"messages", "messages [last|next [n]] [condition]",
                 "List the events before or after the current position.",
                 "Lists 20 events by default. See 'help conditions'.",
                 messages_command, complete_condition},
  replay_command{
    "why", "why [event [n]]", "Show the causal chain that led to an event.",
    "Defaults to the current event. Causes of the same kind between the same\n"
    "nodes share a row, which shows the latest, their count, and the time "
    "that\n"
    "they took. With n, lists the last n causes one by one.",
    why_command, nullptr},
  replay_command{
    "when", "when <node> [layer|died]",
    "Find the last write to a node's parameters, or its failure.",
    "With a layer, compares the available states and reports the two between "
    "which\n"
    "the write occurred. 'died' reports a crash, an error in the node, or the "
    "loss of\n"
    "its process.",
    when_command, complete_node},
  replay_command{"views", "views",
                 "List the membership views and their causes.",
                 "Applies to runs with membership.elastic. A view is agreed at "
                 "the listed event\n"
                 "and takes effect when each node reaches the listed step (-1: "
                 "immediately).",
                 views_command, nullptr},
  replay_command{
    "exact", "exact [on|off]",
    "Re-execute the run to show exact states at every event.",
    "When on, 'show', 'diff' and 'when' re-execute the recording as far as "
    "needed,\n"
    "which takes as long as the training did. Intermediate states are cached.",
    exact_command, complete_switch},
  replay_command{
    "print", "print <expressions> [at <condition>] [by <expressions>]",
    "Evaluate SQL expressions over the events of the run.",
    "print staleness, norm at kind = 'gradient' and staleness > 4\n"
    "print count(*), avg(staleness), max(staleness) at kind = 'gradient' by "
    "source\n"
    "print median(loss) as middle, percentile(loss, 90) as p90 by epoch\n\n"
    "See 'help conditions' for the columns. You can use SQLite's numeric and "
    "string\n"
    "functions, median(x), and percentile(x, p) with p from 0 to 100.",
    print_command, complete_condition},
  replay_command{
    "plot",
    "plot <metric|state NAME> [nodes] [--x time|step|epoch] [--png|--svg "
    "[--force] FILE]",
    "Plot a metric or protocol state for all or selected nodes.",
    "'state NAME' plots a field of 'show <node> state': a scalar's value or a\n"
    "tensor's L2 norm. It turns 'exact' on and re-executes the whole run "
    "once.\n"
    "Also accepts the event columns loss, norm, staleness, bytes and waited.\n"
    "PNG and SVG output requires Python with matplotlib.\n"
    "--force overwrites an existing FILE.",
    plot_command, complete_plot},
  replay_command{
    "fork",
    "fork [key=value...] [--at <position>] [--out DIR] [--force] "
    "[--from-start] [--quiet]",
    "Run a branch with other settings, compare, and switch to it.",
    "fork optimizer.lr=0.1 link.latency=20ms   (from the current event)\n"
    "fork node.2.slowdown=1 edge.0-1.latency=5ms\n"
    "fork --at epoch 1 fault=[{node=1, at=\"0s\"}]\n"
    "fork --at start communication.mode=sync\n\n"
    "Runs 'caps_runtime fork'; --set before a setting is optional. Positions\n"
    "are those of 'goto'. If a setting cannot change within a run, the prompt\n"
    "offers to run it from the start; a script must say --at start. The run\n"
    "has no time limit, and Ctrl-C stops it.",
    fork_command, complete_fork},
  replay_command{
    "branch", "branch [n]", "Switch to branch n, or list the branches.",
    "Branch 1 is the recording that you opened. A switch keeps the event if\n"
    "both branches have it, and otherwise the time. It also keeps the\n"
    "breakpoints and 'exact'. Each branch has its own bookmarks.",
    branch_command, nullptr},
  replay_command{
    "compare", "compare [n] [metric]",
    "Compare the current branch with another.",
    "Plots a metric of both over time, and lists their final results. The\n"
    "defaults are the branch that you were in before, and the test accuracy "
    "or\n"
    "else a loss. 'caps_runtime diff' lists all values of the curves.",
    compare_command, nullptr},
  replay_command{"mark", "mark <name>", "Bookmark the current position.",
                 "Return to it with 'goto <name>'.", mark_command, nullptr},
  replay_command{"marks", "marks", "List the bookmarks.", "", marks_command,
                 nullptr},
  replay_command{
    "export",
    "export metrics|trace [--force] FILE, export events [--force] FILE "
    "[condition]",
    "Export metrics (CSV), events (JSON Lines) or a trace.",
    "Open the trace in ui.perfetto.dev or chrome://tracing. Each node is a "
    "process\n"
    "with an actor thread and a compute thread, and messages are arrows. "
    "--force\n"
    "overwrites an existing FILE.",
    export_command, complete_export},
  replay_command{"help", "help [command|conditions]",
                 "List the commands, or show help for one.", "", help_command,
                 complete_help},
  replay_command{"quit", "quit", "End the session.", "", quit_command, nullptr},
};

/// Lists the metrics in lines of at most 80 columns.
std::string metrics_help(const recording_file& file) {
  auto names = abbreviate_metrics(file.metrics());
  std::string text = "\nMetrics of this recording:";
  for (const auto& name : names) {
    if (text.size() - text.rfind('\n') + name.size() >= 80)
      text += "\n ";
    text += fmt::format(" {}{}", name, &name == &names.back() ? "" : ",");
  }
  text += names.empty() ? " none\n" : "\n";
  if (names.size() < file.metrics().size())
    text += "A * stands for a node, layer or histogram bin; Tab completes it.\n"
            "In a condition, put a name with a dot in double quotes.\n";
  return text;
}

std::string command_help(const replay_command& command) {
  auto result = fmt::format("{}\n  {}\n", command.usage, command.summary);
  if (!command.details.empty())
    result += fmt::format("\n{}\n", command.details);
  return result;
}

} // namespace

const replay_command* find_command(std::string_view name) {
  auto found = std::ranges::find(commands, name, &replay_command::name);
  return found != commands.end() ? &*found : nullptr;
}

std::vector<std::string> command_names() {
  std::vector<std::string> result;
  for (const auto& command : commands)
    result.emplace_back(command.name);
  return result;
}

answer help_command(session& debugger, words& in) {
  answer result;
  if (in.done()) {
    size_t width = 0;
    for (const auto& entry : commands)
      width = std::max(width, entry.name.size());
    auto json = json_object::array();
    for (const auto& command : commands) {
      result.text
        += fmt::format("{:<{}}  {}\n", command.name, width, command.summary);
      json.push_back({{"name", command.name},
                      {"usage", command.usage},
                      {"summary", command.summary}});
    }
    result.text += "\n"
                   "Use 'help <command>' for details and 'help conditions' for "
                   "the query syntax.\n";
    result.json["commands"] = std::move(json);
    return result;
  }
  auto topic = in.word("command");
  in.finish();
  if (topic == "conditions")
    result.text = std::string{conditions_help} + metrics_help(debugger.file());
  else if (auto command = find_command(topic))
    result.text = command_help(*command);
  else
    throw input_error(fmt::format("unknown command '{}'{}", topic,
                                  suggestion_for(topic, command_names())));
  result.json = {{"topic", topic}, {"text", result.text}};
  return result;
}

answer quit_command(session&, words& in) {
  in.finish();
  return {.text = "", .quit = true};
}

} // namespace caps
