caps_test_program(tests_actors PRECOMPILE LINK caps::actors)

caps_test(PROGRAM tests_actors FILE clock/virtual_scheduler_test.cpp)
caps_test(PROGRAM tests_actors FILE compute/compute_pool_test.cpp)
caps_test(PROGRAM tests_actors FILE coordination/coordinator_test.cpp)
caps_test(PROGRAM tests_actors FILE evaluation/evaluator_test.cpp)
caps_test(PROGRAM tests_actors FILE evaluation/stopping_rule_test.cpp)
caps_test(PROGRAM tests_actors FILE links/link_test.cpp)
caps_test(PROGRAM tests_actors FILE links/exchange_schedule_test.cpp)
caps_test(PROGRAM tests_actors FILE membership/fault_schedule_test.cpp)
caps_test(PROGRAM tests_actors FILE membership/rejoin_timeout_test.cpp)
caps_test(PROGRAM tests_actors FILE membership/view_graph_test.cpp)
caps_test(PROGRAM tests_actors FILE network/network_model_test.cpp)
caps_test(PROGRAM tests_actors FILE node/reports/message_digest_test.cpp)
caps_test(PROGRAM tests_actors FILE node/messaging/message_projection_test.cpp)
caps_test(PROGRAM tests_actors FILE node/messaging/outbox_test.cpp)
caps_test(PROGRAM tests_actors FILE node/privacy_budget_test.cpp)
caps_test(PROGRAM tests_actors FILE node/membership/view_tracker_test.cpp)
caps_test(PROGRAM tests_actors FILE protocols/client_group_test.cpp)
caps_test(PROGRAM tests_actors FILE protocols/neighbor_group_test.cpp)
caps_test(PROGRAM tests_actors FILE protocols/ring_group_test.cpp)
caps_test(PROGRAM tests_actors FILE protocols/role_test.cpp)
caps_test(PROGRAM tests_actors FILE protocols/server_group_test.cpp)
caps_test(PROGRAM tests_actors FILE protocols/typed_role_test.cpp)

# Mistakes in a role are compile errors with readable messages.
add_test(NAME actors.role_mistakes COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/protocols/expect_errors.sh
  ${CMAKE_CURRENT_SOURCE_DIR}/protocols/role_mistakes.cpp ${CMAKE_CXX_COMPILER} -std=c++20
  "-I$<JOIN:$<TARGET_PROPERTY:tests_actors,INCLUDE_DIRECTORIES>,;-I>"
  "-D$<JOIN:$<TARGET_PROPERTY:tests_actors,COMPILE_DEFINITIONS>,;-D>"
  COMMAND_EXPAND_LISTS)
set_tests_properties(actors.role_mistakes PROPERTIES LABELS actors)
caps_test_timeout(actors.role_mistakes 60)
