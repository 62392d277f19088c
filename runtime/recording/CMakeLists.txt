# The recording format, its writer, replay and the replay debugger.

# The codec loops over whole models, so it is vectorized.
caps_library(delta_codec OBJECT OPTIMIZE -O3 LINK caps::base caps::zstd)
target_sources(caps_delta_codec PRIVATE format/delta_codec.cpp)
target_sources(caps_recording PRIVATE $<TARGET_OBJECTS:caps_delta_codec>)

caps_sources(recording GROUP store
  format/fork_parent.cpp
  format/lock_probe.cpp
  format/metric_reader.cpp
  format/near_miss.cpp
  format/node_states.cpp
  format/quantiles.cpp
  format/query.cpp
  format/read_guard.cpp
  format/recorded_gpu.cpp
  format/recorded_rows.cpp
  format/recorded_scenario.cpp
  format/recording_file.cpp
  format/rounding.cpp
  format/schema.cpp
  format/snapshot_fields.cpp
  format/state_upgrade.cpp
  format/stored_snapshot.cpp
  format/timeline/client_availability.cpp
  format/timeline/critical_path.cpp
  format/timeline/event_index.cpp
  format/timeline/participation.cpp
  format/timeline/recorded_network.cpp
  format/timeline/round_index.cpp
  format/timeline/run_timeline.cpp
  format/timeline/spans.cpp
  store/latest_snapshot.cpp
  store/prefix_copy.cpp
  store/recorder.cpp
  store/recording_budget.cpp
  store/recording_level.cpp
  store/recording_metadata.cpp
  store/recording_part.cpp
  store/recording_writer.cpp
  store/rows.cpp
  store/run_snapshot_io.cpp
  store/snapshot_encoder.cpp
  store/integrity.cpp
  store/write_ahead_log.cpp
  replay/calibrated_plan.cpp
  replay/run_timings.cpp)

caps_sources(recording GROUP replay
  merge/async_io.cpp
  merge/clock_alignment.cpp
  merge/merge.cpp
  merge/part_stream.cpp
  merge/snapshot_translation.cpp
  replay/abnormal_value.cpp
  replay/divergence.cpp
  replay/fork.cpp
  replay/job_replay.cpp
  replay/kernel_selection.cpp
  replay/pending_deliveries.cpp
  replay/recorded_plan.cpp
  replay/recording_diff.cpp
  replay/replay_check.cpp
  replay/replay_driver.cpp
  replay/replay_prefix.cpp
  replay/rerun.cpp
  replay/rerun_states.cpp
  replay/resimulation.cpp
  replay/run_extension.cpp)

caps_sources(recording GROUP debugger
  debugger/commands/branches.cpp
  debugger/commands/breakpoints.cpp
  debugger/commands/commands.cpp
  debugger/commands/events.cpp
  debugger/commands/layers.cpp
  debugger/commands/metrics.cpp
  debugger/commands/navigation.cpp
  debugger/commands/node_lookup.cpp
  debugger/commands/nodes.cpp
  debugger/commands/search.cpp
  debugger/cursor.cpp
  debugger/event_query.cpp
  debugger/exports.cpp
  debugger/line_editor.cpp
  debugger/node_index.cpp
  debugger/position.cpp
  debugger/prompt.cpp
  debugger/recorded_event.cpp
  debugger/series.cpp
  debugger/session.cpp
  debugger/snapshot_states.cpp
  debugger/sql_text.cpp
  debugger/state_condition.cpp
  debugger/table.cpp
  debugger/text_plot.cpp
  debugger/words.cpp)
