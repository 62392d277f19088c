# The C++ side of Python executors, which run users' tasks and protocols.
caps_sources(engine GROUP protocols
  protocols/method_call.cpp
  protocols/protocol_class.cpp
  protocols/protocol_executor.cpp
  protocols/python_compressor.cpp
  protocols/python_federated.cpp
  protocols/python_peer.cpp
  protocols/python_protocol.cpp
  transport/shared_file.cpp
  protocols/python_client_roles.cpp
  protocols/python_peer_roles.cpp
  protocols/python_role.cpp
  protocols/python_server_roles.cpp
  protocols/role_class.cpp
  protocols/role_operations.cpp
  programs/file_exchanges.cpp
  programs/flower_roles.cpp
  programs/program_factory.cpp
  programs/program_role.cpp
  programs/program_timer.cpp
  programs/rank_operation.cpp
  programs/rank_role.cpp)

caps_sources(engine GROUP tasks
  transport/forked_executor.cpp
  transport/gpu_reports.cpp
  tasks/python_optimizer.cpp
  tasks/python_task.cpp
  tasks/python_training.cpp
  tasks/python_executor.cpp
  transport/embedded_python.cpp
  tasks/pending_steps.cpp
  tasks/shared_heap.cpp
  tasks/vector_heap.cpp
  tasks/state_dict_form.cpp
  transport/wire_codec.cpp
  transport/executor_channel.cpp
  tasks/executor_pool.cpp)

# The runtime embeds the executor's code, so the two always match and tasks and
# protocols run without the Python package.
set(package ${PROJECT_SOURCE_DIR}/runtime/python/caps_runtime)
set(embed ${PROJECT_SOURCE_DIR}/cmake/caps_embed_executor.cmake)
set(archive ${CMAKE_CURRENT_BINARY_DIR}/executor_archive.cpp)
set(executor_files
  __init__.py devices.py errors.py linux.py names.py
  data/__init__.py data/augmentation.py data/datasets.py data/loader.py
  data/random_splits.py data/set_fingerprints.py
  data/overlap.py data/prefetch.py data/samplers.py data/shard_checks.py
  data/streams.py
  evaluation/__init__.py evaluation/accumulator.py
  evaluation/evaluation_dry_run.py evaluation/footprint.py
  evaluation/whole_set.py
  lanes/__init__.py lanes/batches.py lanes/lane.py
  lanes/pool.py lanes/purity.py lanes/steps.py
  model/__init__.py model/adapters.py model/attribute_guess.py
  model/attributes.py model/buffers.py
  model/checkpoint.py model/guards.py model/inventory.py model/kept_views.py
  model/objective.py model/parameters.py model/parts.py model/roles.py
  model/slots.py model/vectors.py model/device_vectors.py
  optimization/__init__.py optimization/flat_optimizer.py
  optimization/hooks.py optimization/loaded_state.py
  optimization/shared_optimizers.py optimization/state_memory.py
  optimization/optimizer_state.py optimization/optimizer_dry_run.py
  optimization/optimizers.py optimization/schedulers.py
  process/__init__.py process/fork_request.py process/fork_server.py
  process/embedded.py process/request_loop.py
  protocols/__init__.py protocols/compression.py protocols/declarations.py
  protocols/handlers.py protocols/node_link.py protocols/protocol_executor.py
  protocols/role_link.py
  steps/__init__.py steps/loss_scaling.py steps/training.py
  tasks/__init__.py tasks/device_reports.py tasks/executor.py tasks/functions.py
  tasks/interception.py tasks/passes.py tasks/per_sample.py
  tasks/private_failures.py
  transport/__init__.py transport/arena.py transport/channel.py
  transport/channel_wire.py transport/codec.py
  transport/heap.py
  transport/program_wire.py transport/protocol_wire.py transport/task_wire.py
  transport/tensors.py
  user_code/__init__.py user_code/generators.py user_code/hidden_state.py
  user_code/loading.py user_code/read_log.py user_code/reproducibility.py
  user_code/sources.py user_code/adaptive_pooling.py user_code/determinism.py
  user_code/embedding.py user_code/side_process.py)
list(TRANSFORM executor_files PREPEND _executor/)
set(patch_files
  __init__.py bypasses.py child/__init__.py child/sitecustomize.py clocks.py
  compiler.py cuda.py cuda_autocast.py cuda_random.py cuda_tensors.py
  distributed.py entropy.py
  failures.py files.py flower_messages.py flower_results.py flower_server.py
  flower_simulation.py fused_layers.py futures.py gpu_timing.py hooks.py
  operators.py processes.py real_kernels.py real_random.py
  refused_packages.py seeds.py threads.py training.py)
list(TRANSFORM patch_files PREPEND patches/)
set(launch_files ${patch_files}
  __init__.py callers.py file_use.py flops.py flower.py flower_app.py
  flower_client.py flower_grid.py flower_rounds.py generators.py link.py
  gpus.py locations.py node.py
  placement.py process_group.py rank.py scheduler.py schedules.py script.py
  sync_batch_norm.py watchdog.py work.py work_meter.py executor.py)
list(TRANSFORM launch_files PREPEND _launch/)
list(APPEND executor_files ${launch_files}
  _ddp_hook.py compressor.py ddp.py groups.py local_model.py logged.py
  messages.py nodes.py protocol.py role_node.py task.py)
list(TRANSFORM executor_files PREPEND ${package}/ OUTPUT_VARIABLE executor_paths)
add_custom_command(OUTPUT ${archive}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${archive} "-DFILES=${executor_files}"
    -P ${embed}
  DEPENDS ${embed} ${executor_paths}
  WORKING_DIRECTORY ${package}
  VERBATIM)
add_library(caps_executor_archive STATIC ${archive})
target_link_libraries(caps_executor_archive PRIVATE caps_options)
target_link_libraries(caps_engine PRIVATE caps_executor_archive)
