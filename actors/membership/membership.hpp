#pragma once

#include "actors/membership/fault_schedule.hpp"
#include "actors/membership/view_graph.hpp"
#include "actors/observation/run_observer.hpp"
#include "messages/actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Who takes part in a run, and what befalls them.
struct membership_rules {
  full_graph graph;
  std::vector<fault> faults;
  /// Nodes that join later.
  std::set<node_id> absent;
  /// How long a node may be silent before it is taken for gone.
  std::chrono::nanoseconds deadline = std::chrono::seconds{1};
  /// Whether that is a default, in place of which whoever knows better decides.
  bool adapts = false;
  /// With fewer nodes that train the run ends.
  int64_t min_nodes = 1;
  /// Whether nodes that come back begin with the state that they kept.
  bool keep_states = false;
  /// Whether another process is to take the place of the head if it dies.
  bool standby = false;
};

/// What is known of a run whose membership was lost with its head.
struct membership_past {
  /// All views, in their order.
  std::vector<view_row> views;
  /// Nodes that have made their last step.
  std::set<node_id> ended;
};

struct membership_config {
  std::shared_ptr<const membership_rules> rules;
  uint64_t seed = 0;
  /// All nodes, by id.
  std::vector<acquaintance> nodes;
  /// The parameter servers among them.
  std::set<node_id> servers;
  /// Whether nodes wait for each other, and so must agree on the update at
  /// which a view begins.
  bool waits = false;
  /// Whether the protocol goes on well after messages were lost.
  bool bears_loss = true;
  /// How long nodes may take to answer, if not as long as they may be silent:
  /// where others notice who is gone.
  std::optional<std::chrono::nanoseconds> patience{};
  /// Is told who is away when they cannot do so themselves.
  caf::actor evaluator{};
  /// Told when the nodes of a process that wanted to go take part no more.
  std::function<void(uint32_t process)> released{};
  /// Of a run that another membership has begun; null for one that begins.
  std::shared_ptr<const membership_past> past{};
  /// Outlives the membership.
  run_observer* observer = nullptr;
};

/// How it stands with a node.
enum class standing : uint8_t {
  /// Takes part.
  member,
  /// Takes part in the last view, and waits for the state of its donor.
  beginning,
  /// Not there; may come back.
  away,
  /// Is there again and asks to take part.
  returning,
  /// Takes part until the next view begins.
  leaving,
  /// Has made its last step, or has left.
  finished,
  /// Is there no more.
  gone,
};

struct membership_state {
  static inline const char* name = "membership";

  explicit membership_state(membership_actor::pointer itself) : self(itself) {}

  using duration = std::chrono::nanoseconds;

  /// Nodes that cannot be reached from the others, or the ends of an edge.
  struct partition {
    std::vector<node_id> nodes;
    std::optional<std::pair<node_id, node_id>> edge;
    /// Whether it was noticed, so that views know of it.
    bool noticed = false;

    bool parts(node_id a, node_id b) const;
  };

  /// A node whose process is gone.
  struct unreachable_node {
    /// How that ended.
    std::string text;
    /// Whether the node wants to be back as soon as it can be reached.
    bool returns = false;
  };

  void begin(membership_config wanted);
  /// Goes on where another membership was.
  void follow(const membership_past& x);
  /// The coordinator has started the run, or has taken it over, so long after
  /// it began.
  void start(caf::actor head, duration elapsed);
  /// All have told what the membership before may have known. It may not have
  /// told all of them of the last view, and they may wait for one.
  void take_over();
  void tick();

  // -- faults -----------------------------------------------------------------

  void befall(const fault& x);
  void befall(const fault& x, node_id node);
  void part(const fault& x);
  void join_parts(int64_t number);
  /// Has nobody wait for what was lost.
  void forget_lost(const partition& ended);
  /// A parameter server that no worker can reach.
  std::optional<node_id> lone_server() const;
  /// Ends the run if there is one for too long.
  void watch_lone_server();
  /// Tells all nodes whom they can reach no more, or can again.
  void tell_of(const partition& x, bool parted);

  // -- who takes part ---------------------------------------------------------

  void lose(node_id id, standing to, const std::string& why,
            duration silent = {});
  /// The same for all nodes of a process, which have lost everything.
  void lose(const process_gone& x);
  void let_return(const process_returned& x);
  void drain(const process_leaves& x);
  /// Those of processes that want to go are away from here on.
  void release();
  /// How long to wait for others who may come.
  duration longest_wait() const;
  /// Ends the run if a server is not back in time.
  void await_server(node_id id);
  void lose_silent(node_id id, duration silent);
  void let_return(node_id id);
  /// The node is there, and wants the state of another one.
  void hear_return(node_id id);
  void give_up_on_all();
  /// Ends the workers whom a server could not tell that it is over.
  void end_unreached(node_id server);
  /// Ends nodes that cannot do so themselves.
  void bury(node_id id, const std::string& text);
  /// The run is to end.
  void stop();
  bool has_enough();
  /// Whether a node may come back.
  bool some_away() const;
  void fail(node_id id, const std::string& text);
  std::set<node_id> living() const;

  // -- agreement --------------------------------------------------------------

  /// Something has changed, so long ago: all are asked how far they may get
  /// without a view.
  void change(const std::string& cause, duration ago = {});
  /// Like `change`, for a cause that degrades the run.
  void change_after_failure(const std::string& cause, duration ago = {});
  void propose();
  std::set<node_id> speaking() const;
  void remember_senders();
  /// Has nobody wait for those who are gone before view `view` begins.
  void tell_who_is_gone(int64_t view);
  void take(const view_bound& x);
  void commit();
  void report_view(const std::vector<node_id>& members);
  bool parted(node_id a, node_id b) const;
  /// Whether an edge has lost messages since the last view, and nobody was
  /// missed.
  bool has_lost(node_id a, node_id b) const;
  node_id donor_of(node_id id) const;
  /// Whether nothing comes from a node until the next view.
  bool is_missing(node_id id) const;
  /// Whether the state that a node is to begin with is on its way.
  bool gets_state(node_id id) const;
  void let_begin();
  /// Whether nobody has parameters for a worker any more.
  bool servers_have_finished() const;
  bool begins(node_id id) const;
  /// Whether the node's process wants to go.
  bool drains(node_id id) const;
  node_view view_of(node_id id, const std::vector<node_id>& living,
                    const node_edges& before) const;

  /// Runs `f` once, `delay` after now.
  void later(duration delay, std::function<void()> f);
  void arm();
  duration now() const;
  const caf::actor& handle_of(node_id id) const;

  membership_actor::pointer self;
  membership_config config;
  caf::actor coordinator;
  std::optional<fault_schedule> faults;
  std::vector<standing> nodes;
  std::vector<node_edges> edges;
  /// For each node those who have sent to it in any view: it may be some views
  /// behind.
  std::vector<std::set<node_id>> senders;
  /// Those who have left, and may still have updates to make until they do.
  std::set<node_id> ending;
  /// Who is new in the view of this number, or was the last time.
  std::map<node_id, int64_t> began;
  /// Who sends its state to those who begin; whoever kept its own has itself.
  std::map<node_id, node_id> donors;
  /// Those who turned out to have kept none.
  std::set<node_id> stateless;
  /// With the number of the pause.
  std::map<node_id, int64_t> paused;
  int64_t pauses = 0;
  /// Those taken for gone, who may not know.
  std::set<node_id> unaware;
  /// Those whose process is gone.
  std::map<node_id, unreachable_node> unreachable;
  /// Processes that want to go, with their nodes.
  std::map<uint32_t, std::vector<node_id>> draining;
  /// Updates of workers, as far as they have told.
  std::map<node_id, int64_t> steps;
  std::map<int64_t, partition> partitions;
  /// Those that have ended before they were noticed, since the last view.
  std::vector<partition> unnoticed;
  int64_t next_partition = 0;
  /// The view since which a server has heard of no worker.
  std::optional<int64_t> alone_since;

  /// The last view.
  int64_t number = 0;
  int64_t from_step = 0;
  /// What has changed since, when the first of it was noticed, and when the
  /// first of it happened.
  std::vector<std::string> causes;
  duration caused{0};
  duration happened{0};
  /// Whether a failure is among `causes`.
  bool after_failure = false;
  /// What the edges were in the view before.
  std::vector<node_edges> edges_before;
  /// Whether nodes are still telling what the membership before knew.
  bool listening = false;
  /// Whether a proposal is under way, who has not answered it, and what the
  /// others said.
  bool proposing = false;
  int64_t attempt = 0;
  std::set<node_id> awaited;
  int64_t bound = 0;

  duration started{0};
  std::multimap<duration, std::function<void()>> agenda;
  std::optional<duration> armed;
  bool over = false;
};

/// Has faults befall the nodes of a run, notices who is gone or back, and
/// brings all who live from one view to the next:
///
///   something changes ──> proposal to all who live ──> each: "I begin no
///   update after b without you" ──> the view, from the step after the largest
///   b on: all enter it after the same number of updates
///
/// Where nobody waits for anybody, a view holds wherever a node is when it
/// hears of it.
membership_actor::behavior_type
membership(membership_actor::stateful_pointer<membership_state> self,
           membership_config config);

} // namespace caps
