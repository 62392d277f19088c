# Scenarios as plain TOML, for the readers of recordings that link no actors.
add_library(caps_scenario_toml STATIC
  aliases.cpp
  toml_place.cpp)
add_library(caps::scenario_toml ALIAS caps_scenario_toml)
target_link_libraries(caps_scenario_toml PUBLIC caps_options caps::models
  tomlplusplus::tomlplusplus fmt::fmt)
