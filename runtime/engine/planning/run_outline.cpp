// A short description of a run, for reports and the viewer: its model, data and
// nodes. It is saved with the results as JSON, and validated when it is read,
// because it may come from another user's run. Node ids count the training
// nodes first, then the servers, then the sites (intermediate aggregators of a
// federated run). `schema` is the version of the saved format.

#include "runtime/engine/planning/run_outline.hpp"

#include "messages/base/errors.hpp"
#include "messages/types.hpp"
#include "runtime/os/recording_version.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <limits>

namespace caps {

std::string_view node_roles::role_of(int64_t node) const noexcept {
  if (node < training_nodes)
    return training_role;
  return node < training_nodes + servers ? "server" : "site";
}

std::string node_roles::name_of(int64_t node) const {
  return fmt::format("{} {}", role_of(node), node);
}

std::string run_outline::describe_nodes() const {
  auto counted = [](int64_t count, std::string_view noun) {
    return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
  };
  auto result = counted(roles.training_nodes, roles.training_role);
  if (roles.servers == 0)
    return fmt::format("{} ({})", result, topology);
  if (roles.sites > 0)
    result += ", " + counted(roles.sites, "site");
  auto server = roles.training_role == "client" ? "server" : "parameter server";
  return fmt::format("{}, {}", result, counted(roles.servers, server));
}

std::string run_outline::json() const {
  nlohmann::json fields{{"schema", recording_version},
                        {"model", model},
                        {"dataset", dataset},
                        {"topology", topology},
                        {"training_role", roles.training_role},
                        {"training_nodes", roles.training_nodes},
                        {"servers", roles.servers},
                        {"sites", roles.sites},
                        {"local_steps", local_steps},
                        {"target_note", target_note},
                        {"host_profile", host_profile}};
  if (!roles.owners.empty())
    fields["owners"] = roles.owners;
  if (uploads) {
    fields["asynchronous"] = uploads->is_asynchronous;
    fields["max_staleness"] = uploads->max_staleness;
  }
  if (states_step_time)
    fields["states_step_time"] = true;
  return fields.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

run_outline run_outline::parse(std::string_view text,
                               const std::string& origin) {
  auto fields = nlohmann::json::parse(text, nullptr, false);
  if (fields.is_object()
      && !std::ranges::contains(released_versions, fields["schema"],
                                [](auto x) { return nlohmann::json(x); }))
    throw data_error(fmt::format(
      "{}: written by another version; this program reads the schemas {}; open "
      "the run with the version that its summary.json names, or repeat it",
      origin, fmt::join(released_versions, ", ")));
  auto require = [&](bool is_valid, const char* key) {
    if (!is_valid)
      throw data_error(fmt::format(
        "{}: corrupt file: the run's outline has no valid '{}'", origin, key));
  };
  auto name = [&](const char* key) {
    require(fields.contains(key) && fields[key].is_string(), key);
    return fields[key].get<std::string>();
  };
  uint64_t unused_ids = std::numeric_limits<node_id>::max();
  auto count = [&](const char* key) {
    require(fields.contains(key) && fields[key].is_number_unsigned()
              && fields[key].get<uint64_t>() <= unused_ids,
            key);
    unused_ids -= fields[key].get<uint64_t>();
    return fields[key].get<int64_t>();
  };
  auto role = name("training_role"); // it becomes part of directory names
  require(role == "node" || role == "worker" || role == "client",
          "training_role");
  auto steps = fields["local_steps"];
  require(steps.is_number_unsigned() && steps.get<int64_t>() > 0,
          "local_steps");
  decltype(node_roles::owners) owners;
  try {
    owners = fields.value("owners", owners);
  } catch (const nlohmann::json::exception&) {
    require(false, "owners");
  }
  std::optional<upload_rule> rule;
  if (fields.contains("asynchronous")) {
    require(fields["max_staleness"].is_number_integer(), "max_staleness");
    rule = {fields["asynchronous"] == true,
            fields["max_staleness"].get<int64_t>()};
  }
  return {name("model"),
          name("dataset"),
          name("topology"),
          {role, count("training_nodes"), count("servers"), count("sites"),
           std::move(owners)},
          steps.get<int64_t>(),
          name("target_note"),
          name("host_profile"),
          rule,
          fields["states_step_time"] == true};
}

} // namespace caps
