# Walking through a recording needs no actors: a library of its own keeps it so,
# and its tests small.
add_library(caps_replay STATIC
  commands/commands.cpp
  commands/events.cpp
  commands/layers.cpp
  commands/metrics.cpp
  commands/node_lookup.cpp
  commands/nodes.cpp
  commands/places.cpp
  commands/search.cpp
  commands/views.cpp
  cursor.cpp
  event_question.cpp
  exports.cpp
  gnuplot.cpp
  line_editor.cpp
  node_index.cpp
  outside_program.cpp
  prompt.cpp
  recorded_event.cpp
  series.cpp
  session.cpp
  snapshot_states.cpp
  sql_text.cpp
  state_condition.cpp
  table.cpp
  text_plot.cpp
  trace_export.cpp
  words.cpp)
add_library(caps::replay ALIAS caps_replay)
target_link_libraries(caps_replay PUBLIC caps_options caps::models
  caps::run_file caps::scenario_toml caps::edit nlohmann_json::nlohmann_json
  tomlplusplus::tomlplusplus fmt::fmt)
