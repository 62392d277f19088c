# Runs across processes and hosts.
caps_sources(cluster GROUP connections
  pki/certificate.cpp
  pki/identity.cpp
  pki/openssl.cpp
  pki/revocation_list.cpp
  transport/async_io.cpp
  transport/byte_stream.cpp
  transport/client_handshake.cpp
  transport/dial.cpp
  transport/handshake_message.cpp
  transport/listener.cpp
  transport/listener_limits.cpp
  transport/reconnector.cpp
  transport/server_handshake.cpp
  transport/session.cpp
  transport/session_protocol.cpp
  transport/session_table.cpp
  transport/socket.cpp
  transport/tls_context.cpp
  transport/tls_stream.cpp
  election/etcd_client.cpp
  election/etcd_lease.cpp
  election/etcd_url.cpp
  election/leader_election.cpp
  election/leader_watch.cpp
  election/run_commit.cpp
  transport/data_plane.cpp
  transport/link_meter.cpp
  transport/receive_pool.cpp
  transport/shared_slots.cpp
  transport/wire_frame.cpp
  transport/wire_link.cpp)

caps_sources(cluster GROUP agents
  control/agent.cpp
  control/approved_scenario.cpp
  control/child_process.cpp
  control/control_plane.cpp
  control/fork_server.cpp
  control/host_monitor.cpp
  control/host_budget.cpp
  control/host_policy.cpp
  control/launch_spec.cpp
  control/pinned_files.cpp
  control/part_transfer.cpp
  control/process_launcher.cpp
  control/remote_network.cpp)

caps_sources(cluster GROUP control
  control/authorization.cpp
  control/file_state_store.cpp
  control/head.cpp
  control/link_config.cpp
  control/peer_connections.cpp
  control/placement.cpp
  control/node_process.cpp
  control/process_group.cpp
  hosts/cluster_admin.cpp
  hosts/cluster_head.cpp
  hosts/host_service.cpp
  hosts/hosts_file.cpp
  hosts/rendezvous.cpp
  hosts/scheduler_job.cpp
  hosts/scheduler_options.cpp)
