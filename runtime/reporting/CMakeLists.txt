# Output files, metrics, reports and the viewer.
caps_sources(reporting GROUP outputs
  metrics/live_status_tracker.cpp
  metrics/status_text.cpp
  outputs/append_only_file.cpp
  outputs/availability.cpp
  outputs/checkpoint_files.cpp
  outputs/client_report.cpp
  outputs/console.cpp
  outputs/csv_outputs.cpp
  outputs/metric_format.cpp
  outputs/metrics_csv.cpp
  outputs/output_directory.cpp
  outputs/run_log.cpp
  outputs/run_totals.cpp
  outputs/status_tracker.cpp
  outputs/privacy_report.cpp
  outputs/summary.cpp
  outputs/throughput.cpp
  outputs/weight_files.cpp
  outputs/work_totals.cpp
  tensorboard/event_file.cpp
  tensorboard/hyperparameters.cpp
  tensorboard/tensorboard_observer.cpp
  tensorboard/tensorboard_session.cpp)

caps_sources(reporting GROUP report
  timing/improvements.cpp
  timing/link_load.cpp
  timing/node_time.cpp
  timing/speedups.cpp
  timing/time_breakdown.cpp
  timing/timing_run.cpp
  landscape/export_landscape.cpp
  landscape/grid_file.cpp
  landscape/landscape.cpp
  landscape/landscape_inputs.cpp
  landscape/trajectory.cpp
  report/classified_models.cpp
  report/csv_reader.cpp
  report/event_statistics.cpp
  report/final_models.cpp
  report/metrics_json.cpp
  report/report_data.cpp
  report/run_graph.cpp
  report/run_reader.cpp
  report/run_summary.cpp
  report/tensorboard_export.cpp)

caps_sources(reporting GROUP viewer
  http/http_server.cpp
  metrics/metrics_server.cpp
  viewer/background_runs.cpp
  viewer/cluster_status_recorder.cpp
  viewer/curves.cpp
  viewer/embedded_assets.cpp
  viewer/http_auth.cpp
  viewer/layer_statistics.cpp
  viewer/live_recording.cpp
  viewer/node_spread.cpp
  viewer/population.cpp
  viewer/predictions.cpp
  viewer/run_overview.cpp
  viewer/run_panels.cpp
  viewer/saved_forks.cpp
  viewer/viewer_api.cpp
  viewer/viewed_run.cpp
  viewer/viewer.cpp
  viewer/web_server.cpp)

# The viewer's bundle is embedded in the program; see
# runtime/docs/how_to/viewer.md.
set(page ${CMAKE_CURRENT_SOURCE_DIR}/viewer/ui/page)
# ccache does not see the files that the assembler includes, so their digest is
# part of the compiler's command line.
set(page_digest "")
foreach(asset page.html page.css page.js licenses.txt)
  file(SHA256 ${page}/${asset} asset_digest)
  string(SHA256 page_digest "${page_digest}${asset_digest}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page}/${asset})
endforeach()
set_source_files_properties(viewer/embedded_assets.cpp TARGET_DIRECTORY caps_reporting
  PROPERTIES SKIP_PRECOMPILE_HEADERS ON
  COMPILE_DEFINITIONS "CAPS_PAGE=\"${page}\";CAPS_PAGE_DIGEST=${page_digest}")
