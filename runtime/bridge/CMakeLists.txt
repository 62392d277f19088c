# The C++ side of Python workers, which run users' tasks and protocols.
caps_sources(engine GROUP protocols
  method_call.cpp
  protocol_class.cpp
  protocol_worker.cpp
  python_compressor.cpp
  python_federated.cpp
  python_peer.cpp
  python_protocol.cpp
  shared_arena.cpp
  python_client_roles.cpp
  python_peer_roles.cpp
  python_role.cpp
  python_server_roles.cpp
  role_class.cpp
  role_operations.cpp
  file_exchanges.cpp
  flower_roles.cpp
  program_command.cpp
  program_factory.cpp
  program_role.cpp
  program_timer.cpp
  rank_operation.cpp
  rank_role.cpp)

caps_sources(engine GROUP tasks
  forked_worker.cpp
  python_optimizer.cpp
  python_task.cpp
  python_training.cpp
  python_worker.cpp
  worker_channel.cpp
  worker_pool.cpp)

# The program embeds the worker's code, so the two always match and tasks and
# protocols run without the Python package.
set(package ${PROJECT_SOURCE_DIR}/runtime/python/caps_runtime)
set(embed ${PROJECT_SOURCE_DIR}/cmake/caps_embed_worker.cmake)
set(archive ${CMAKE_CURRENT_BINARY_DIR}/worker_archive.cpp)
file(GLOB_RECURSE worker_files CONFIGURE_DEPENDS RELATIVE ${package}
  ${package}/_launch/*.py ${package}/_worker/*.py)
list(APPEND worker_files
  _ddp_hook.py compressor.py ddp.py groups.py local_model.py logged.py
  messages.py nodes.py protocol.py role_node.py task.py)
list(TRANSFORM worker_files PREPEND ${package}/ OUTPUT_VARIABLE worker_paths)
add_custom_command(OUTPUT ${archive}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${archive} "-DFILES=${worker_files}"
    -P ${embed}
  DEPENDS ${embed} ${worker_paths}
  WORKING_DIRECTORY ${package}
  VERBATIM)
add_library(caps_worker_archive STATIC ${archive})
target_link_libraries(caps_worker_archive PRIVATE caps_options)
target_link_libraries(caps_engine PRIVATE caps_worker_archive)
