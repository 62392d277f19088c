# Scenario parsing, component registries, plugins and topologies.
caps_sources(engine GROUP scenario
  access_policy.cpp
  device_table.cpp
  documentation.cpp
  entry_settings.cpp
  host_cost_options.cpp
  network_options.cpp
  overrides.cpp
  plugin/loader.cpp
  privacy_options.cpp
  protocol_defaults.cpp
  protocol_parts.cpp
  reader.cpp
  scenario.cpp
  target_options.cpp
  target_reader.cpp
  task_options.cpp
  toml_file.cpp
  topology/built_in_topologies.cpp
  topology/graph.cpp
  writer.cpp
  availability_trace.cpp
  parameter_roles.cpp
  source_files.cpp
  tensor_policies.cpp
  topology/edge_list.cpp)
