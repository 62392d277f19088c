# Cluster tests: identities, TLS listeners, and end-to-end runs on hosts
# that are processes or network namespaces of this machine.
caps_test_program(tests_cluster PRECOMPILE LINK caps::runtime caps_test_process)
target_sources(tests_cluster PRIVATE
  support/etcd_cluster.cpp
  support/hosts.cpp
  support/network.cpp
  support/tcp_proxy.cpp)

caps_test(PROGRAM tests_cluster FILE election_test.cpp)
caps_test(PROGRAM tests_cluster FILE failover_test.cpp TIMEOUT 600)
caps_test(PROGRAM tests_cluster FILE identity_test.cpp)
caps_test(PROGRAM tests_cluster FILE listener_test.cpp TIMEOUT 240)
caps_test(PROGRAM tests_cluster FILE session_test.cpp TIMEOUT 120)
caps_test(PROGRAM tests_cluster FILE hosts_file_test.cpp)
caps_test(PROGRAM tests_cluster FILE scheduler_job_test.cpp)
caps_test(PROGRAM tests_cluster FILE jobs_test.cpp TIMEOUT 180)
caps_test(PROGRAM tests_cluster FILE authorization_test.cpp)
caps_test(PROGRAM tests_cluster FILE control_plane_test.cpp)
caps_test(PROGRAM tests_cluster FILE late_hosts_test.cpp TIMEOUT 300)
caps_test(PROGRAM tests_cluster FILE tls_link_test.cpp)
caps_test(PROGRAM tests_cluster FILE tls_stream_test.cpp)
caps_test(PROGRAM tests_cluster FILE hosts_test.cpp TIMEOUT 1200)
caps_test(PROGRAM tests_cluster FILE network_test.cpp TIMEOUT 300 LABELS long)
caps_test(PROGRAM tests_cluster FILE recorded_hosts_test.cpp TIMEOUT 300)
set_tests_properties(cluster.hosts cluster.network cluster.recorded_hosts PROPERTIES
  RESOURCE_LOCK network)
# It measures the utilization of links, which other tests would disturb.
set_tests_properties(cluster.network PROPERTIES RUN_SERIAL ON)

add_subdirectory(system)
