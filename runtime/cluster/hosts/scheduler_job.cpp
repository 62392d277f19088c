// Detects the Slurm, MPI or Kubernetes job in which this process runs, and
// derives the hosts of a cluster run from it. Each host runs one process, and
// the first host is the head.

#include "runtime/cluster/hosts/scheduler_job.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <sstream>

namespace caps {

namespace {

/// Bounds the expansion of a host list, which could otherwise be arbitrarily
/// large.
constexpr size_t hosts_max = 100'000;

/// Returns the first of these variables that holds an integer.
std::optional<size_t> number_of(const environment_lookup& lookup,
                                std::initializer_list<const char*> names) {
  for (auto name : names)
    if (auto text = lookup(name))
      if (auto result = parse_number<size_t>(*text))
        return result;
  return std::nullopt;
}

void require_one_process_per_host(std::optional<size_t> local_rank,
                                  const char* option, const char* remedy) {
  if (local_rank.value_or(0) > 0)
    throw input_error(fmt::format(
      "{}: this is process {} on its host; start one process per host: {}",
      option, *local_rank + 1, remedy));
}

// -- Slurm host lists ---------------------------------------------------------

[[noreturn]] void fail_at_list(std::string_view text) {
  throw input_error(fmt::format("SLURM_JOB_NODELIST: invalid host list '{}'; "
                                "expected a form such as n[1-3,7],head",
                                text));
}

/// Expands "1" or "01-12", zero-padded to the width of the first number.
void expand_range(std::string_view range, std::string_view text,
                  std::vector<std::string>& result) {
  auto dash = range.find('-');
  auto first_text = range.substr(0, dash);
  auto last_text = dash == range.npos ? first_text : range.substr(dash + 1);
  auto first = parse_number<size_t>(first_text);
  auto last = parse_number<size_t>(last_text);
  if (!first || !last || *last < *first || *last - *first >= hosts_max)
    fail_at_list(text);
  for (size_t i = 0; i <= *last - *first; ++i)
    result.push_back(fmt::format("{:0{}}", *first + i, first_text.size()));
}

/// Expands every bracketed range in one name.
std::vector<std::string> expand_name(std::string_view name,
                                     std::string_view text) {
  auto open = name.find('[');
  if (open == name.npos)
    return {std::string{name}};
  auto close = name.find(']', open);
  if (close == name.npos)
    fail_at_list(text);
  std::vector<std::string> middles;
  for (auto rest = name.substr(open + 1, close - open - 1);;) {
    auto comma = rest.find(',');
    expand_range(rest.substr(0, comma), text, middles);
    if (comma == rest.npos)
      break;
    rest.remove_prefix(comma + 1);
  }
  std::vector<std::string> result;
  auto tails = expand_name(name.substr(close + 1), text);
  if (middles.size() * tails.size() > hosts_max)
    fail_at_list(text);
  for (const auto& middle : middles)
    for (const auto& tail : tails)
      result.push_back(std::string{name.substr(0, open)} + middle + tail);
  return result;
}

// -- MPI hostfiles ------------------------------------------------------------

struct mpi_host {
  std::string name;
  size_t slots = 0;
};

constexpr auto mpirun_command = "mpirun --map-by ppr:1:node --bind-to none";

/// Sums the slots of repeated hosts.
std::vector<mpi_host> read_hostfile(const std::filesystem::path& file) {
  std::vector<mpi_host> result;
  std::istringstream lines{read_config_file(file, "hosts", "an MPI hostfile")};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words{line.substr(0, line.find('#'))};
    mpi_host entry;
    if (!(words >> entry.name))
      continue;
    if (auto colon = entry.name.find(':'); colon != entry.name.npos) {
      entry.slots
        = parse_number<size_t>(std::string_view{entry.name}.substr(colon + 1))
            .value_or(0);
      entry.name.resize(colon);
    }
    constexpr std::string_view slots = "slots=";
    for (std::string word; words >> word;)
      if (word.starts_with(slots))
        entry.slots
          = parse_number<size_t>(std::string_view{word}.substr(slots.size()))
              .value_or(0);
    auto found = std::ranges::find(result, entry.name, &mpi_host::name);
    if (found != result.end())
      found->slots += entry.slots;
    else
      result.push_back(std::move(entry));
  }
  if (result.size() < 2)
    throw input_error(fmt::format(
      "{}: expected at least two host names, one per line", file.string()));
  return result;
}

/// "n1.lab" and "n1" are the same host.
bool same_host(std::string_view first, std::string_view second) {
  return first == second || first.substr(0, first.find('.')) == second
         || first == second.substr(0, second.find('.'));
}

} // namespace

std::optional<std::string> environment_variable(const char* name) {
  auto value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::optional<std::string>{value}
                                            : std::nullopt;
}

std::vector<std::string> expand_node_list(std::string_view text) {
  std::vector<std::string> result;
  size_t begin = 0;
  int depth = 0;
  // Split at the commas outside of brackets, and expand each name.
  for (size_t i = 0; i <= text.size(); ++i) {
    if (i < text.size()) {
      depth += (text[i] == '[') - (text[i] == ']');
      if (depth < 0 || depth > 1)
        fail_at_list(text);
      if (text[i] != ',' || depth > 0)
        continue;
    }
    for (auto& name : expand_name(text.substr(begin, i - begin), text)) {
      if (name.empty() || result.size() >= hosts_max)
        fail_at_list(text);
      result.push_back(std::move(name));
    }
    begin = i + 1;
  }
  return result;
}

job slurm_job(const environment_lookup& lookup) {
  auto list = lookup("SLURM_JOB_NODELIST");
  auto own = lookup("SLURMD_NODENAME");
  if (!list || !own)
    throw input_error(
      fmt::format("--slurm: not in a Slurm job: {} is not set; run under "
                  "sbatch, salloc or srun",
                  !list ? "SLURM_JOB_NODELIST" : "SLURMD_NODENAME"));
  require_one_process_per_host(number_of(lookup, {"SLURM_LOCALID"}), "--slurm",
                               "srun --ntasks-per-node=1");
  job result;
  result.hosts = expand_node_list(*list);
  result.own = *own;
  if (!std::ranges::contains(result.hosts, *own))
    throw input_error(fmt::format("--slurm: SLURMD_NODENAME is {}, which is "
                                  "not in SLURM_JOB_NODELIST ({})",
                                  *own, *list));
  // srun may use only some of the job's nodes. A step of one node, such as an
  // interactive shell, heads the agents of another step.
  if (auto step = lookup("SLURM_STEP_NODELIST"))
    if (auto hosts = expand_node_list(*step); hosts.size() > 1)
      result.hosts = std::move(hosts);
  constexpr size_t ports = 20'000;
  auto id = number_of(lookup, {"SLURM_JOB_ID"}).value_or(0);
  result.head
    = {result.hosts.front(), static_cast<uint16_t>(head_port + id % ports)};
  result.threads
    = number_of(lookup, {"SLURM_CPUS_PER_TASK", "SLURM_CPUS_ON_NODE"})
        .value_or(0);
  return result;
}

job mpi_job(const std::filesystem::path& hostfile,
            const environment_lookup& lookup, const std::string& own_name) {
  auto all = read_hostfile(hostfile);
  require_one_process_per_host(
    number_of(lookup, {"OMPI_COMM_WORLD_LOCAL_RANK", "MPI_LOCALRANKID",
                       "MV2_COMM_WORLD_LOCAL_RANK"}),
    "--mpi", mpirun_command);
  auto size = number_of(lookup, {"OMPI_COMM_WORLD_SIZE", "PMI_SIZE"});
  if (size && *size != all.size())
    throw input_error(
      fmt::format("--mpi: {} processes were started, but {} lists {} hosts; "
                  "start one process per host: {}",
                  *size, hostfile.string(), all.size(), mpirun_command));
  auto own = std::ranges::find_if(
    all, [&](const mpi_host& x) { return same_host(x.name, own_name); });
  // The hostfile may call this host by another name. With one process per host,
  // the MPI rank is then its position in the file.
  if (own == all.end()) {
    auto rank = number_of(lookup, {"OMPI_COMM_WORLD_RANK", "PMIX_RANK",
                                   "PMI_RANK", "MV2_COMM_WORLD_RANK"});
    if (!rank || *rank >= all.size())
      throw input_error(fmt::format("--mpi: {} does not list host {}, and this "
                                    "process has no valid MPI rank",
                                    hostfile.string(), own_name));
    own = all.begin() + static_cast<ptrdiff_t>(*rank);
  }
  job result;
  for (const auto& entry : all)
    result.hosts.push_back(entry.name);
  result.own = own->name;
  result.threads = own->slots;
  result.head = {all.front().name, head_port};
  return result;
}

job kubernetes_job(const std::string& full_name, size_t count) {
  auto name = full_name.substr(0, full_name.find('.'));
  auto domain = full_name.substr(name.size());
  auto dash = name.rfind('-');
  auto rank = dash == name.npos
                ? std::nullopt
                : parse_number<size_t>(std::string_view{name}.substr(dash + 1));
  if (!rank)
    throw input_error(
      fmt::format("--kubernetes: invalid pod name '{}'; expected a StatefulSet "
                  "pod such as trainer-0",
                  name));
  job result;
  auto prefix = name.substr(0, dash + 1);
  for (size_t i = 0; i < count; ++i)
    result.hosts.push_back(prefix + std::to_string(i));
  result.own = name;
  result.head = {result.hosts.front() + domain, head_port};
  return result;
}

hosts_file hosts_of(const job& scheduled,
                    const std::filesystem::path& cluster) {
  hosts_file result;
  result.listen = scheduled.head;
  result.identity = cluster;
  result.head->threads = scheduled.threads;
  result.head->place = "the head";
  for (size_t i = 1; i < scheduled.hosts.size(); ++i) {
    check_host_name(scheduled.hosts[i]);
    auto& host = result.hosts.emplace_back();
    host.name = scheduled.hosts[i];
    host.place = "host " + host.name;
  }
  if (result.hosts.empty())
    throw input_error(fmt::format("{} is the only host of this job; omit the "
                                  "scheduler option to run locally",
                                  scheduled.own));
  return result;
}

} // namespace caps
