// Forwards events to another observer and buffers the metrics for run
// snapshots, so that a resumed run can re-emit them. A snapshot holds only the
// events since the previous one, so the owner clears the buffer in between.

#include "runtime/engine/snapshots/observation_log.hpp"

#include "actors/node/serialized_state.hpp"
#include "actors/observation/row_state.hpp"
#include "models/tensor/state_values.hpp"

#include <array>
#include <concepts>

namespace caps {

namespace {

template <class T>
concept row = std::same_as<T, metrics_row> || std::same_as<T, edge_row>
              || std::same_as<T, round_row> || std::same_as<T, view_row>;

/// Sets a variant to alternative `number`; throws `input_error` if that is out
/// of range.
template <class... Ts>
void set_alternative(std::variant<Ts...>& value, size_t number) {
  if (number >= sizeof...(Ts))
    throw input_error("snapshot field 'kind' is out of range: "
                      + std::to_string(number));
  using maker = std::variant<Ts...> (*)();
  static constexpr std::array<maker, sizeof...(Ts)> make{
    [] { return std::variant<Ts...>{Ts{}}; }...};
  value = make[number]();
}

} // namespace

void observation_log::visit_state(state_visitor& visitor,
                                  caf::actor_system& system) {
  visit_list(visitor, "observations", observations_, metrics_row{},
             [&](const std::string& name, observation& entry) {
               visitor.enter(name);
               auto kind = entry.index();
               visit_value(visitor, "kind", kind);
               if (kind != entry.index())
                 set_alternative(entry, kind);
               std::visit(
                 [&]<class T>(T& content) {
                   if constexpr (row<T>)
                     visit_value(visitor, "content", content);
                   else if constexpr (std::same_as<T, node_loss>)
                     visit_serialized(system, visitor, "content",
                                      content.report);
                   else
                     visit_serialized(system, visitor, "content", content);
                 },
                 entry);
               visitor.leave();
             });
}

void observation_log::report() const {
  for (const auto& entry : observations_)
    std::visit([this](const auto& event) { next_.notify(event); }, entry);
}

void observation_log::notify(const run_event& event) {
  auto buffer = [this]<class T>([[maybe_unused]] const T& content) {
    if constexpr (std::convertible_to<T, observation>)
      observations_.emplace_back(content);
  };
  // An `evaluation_report` carries a node's model. A resumed run needs only
  // those that are marked as final.
  auto evaluation = std::get_if<evaluation_report>(&event);
  if (!stopped_ && (evaluation == nullptr || evaluation->final))
    std::visit(buffer, event);
  next_.notify(event);
}

} // namespace caps
