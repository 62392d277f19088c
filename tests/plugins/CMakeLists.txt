# Plugins with one defect each.
set(faulty broken_protocols crashing fails_to_register missing_function
  no_entry other_version tutorial_mistakes)
foreach(fault ${faulty})
  caps_add_plugin(${fault} faulty/${fault}.cpp)
  target_link_libraries(${fault} PRIVATE caps_options)
  # Plugins under development are usually built without optimization.
  target_compile_options(${fault} PRIVATE -O0)
endforeach()

caps_add_plugin(test_algorithms test_algorithms.cpp)
target_link_libraries(test_algorithms PRIVATE caps_options)
target_compile_options(test_algorithms PRIVATE -O0)

caps_add_plugin(test_federated test_federated.cpp)
target_link_libraries(test_federated PRIVATE caps_options)
target_compile_options(test_federated PRIVATE -O0)

foreach(example relay_sgd walkman)
  caps_add_plugin(${example}
    ${PROJECT_SOURCE_DIR}/scenarios/examples/protocols/${example}/${example}.cpp)
  target_link_libraries(${example} PRIVATE caps_options)
  target_compile_options(${example} PRIVATE -O0)
endforeach()

# An emulated GPU for machines without one.
caps_add_plugin(emulated_device emulated_device.cpp $<TARGET_OBJECTS:caps_emulated_device>)
target_link_libraries(emulated_device PRIVATE caps_options)

# End-to-end tests.
caps_test_program(tests_plugins LINK caps_test_process)
add_dependencies(tests_plugins emulated_device ${faulty})
target_compile_definitions(tests_plugins PRIVATE
  CAPS_TEST_PLUGINS="${CMAKE_CURRENT_BINARY_DIR}")
caps_test(PROGRAM tests_plugins FILE loading_test.cpp LABELS plugins TIMEOUT 180)
caps_test(PROGRAM tests_plugins FILE conformance_test.cpp LABELS plugins
  TIMEOUT 180)
caps_test(PROGRAM tests_plugins FILE emulated_device_test.cpp LABELS plugins device
  TIMEOUT 300)

# One protocol of each family and one of a plugin; the others are long tests.
set(default_conformance_tests allreduce_sgd async_sgd dsgd fedavg pdmm_sgd slowmo typed_dsgd)

# caps_protocol_test(name arguments...): runs the program as plugins.<name>.
function(caps_protocol_test name)
  add_test(NAME plugins.${name} COMMAND ${caps_forked_runtime} ${ARGN})
  caps_test_timeout(plugins.${name} 120)
  caps_set_test_environment(plugins.${name})
  set_tests_properties(plugins.${name} PROPERTIES LABELS plugins)
endfunction()

# caps_conformance_test(name arguments...): runs `test-protocol`.
function(caps_conformance_test name)
  set(timeout 240)
  if(CAPS_SANITIZE STREQUAL "thread") # a convergence check can take minutes
    set(timeout 900)
  endif()
  caps_protocol_test(conformance_${name} test-protocol ${ARGN} --timeout ${timeout} --force
    --out ${CMAKE_CURRENT_BINARY_DIR}/conformance/${name})
  if(NOT name IN_LIST default_conformance_tests)
    set_property(TEST plugins.conformance_${name} APPEND PROPERTY LABELS long)
  endif()
endfunction()

# caps_chaos_test(name scenario arguments...): checks the invariants under random
# faults, in a few runs by default and in many as a long test.
function(caps_chaos_test name scenario)
  set(chaos chaos ${PROJECT_SOURCE_DIR}/scenarios/protocols/${scenario}.toml ${ARGN})
  caps_protocol_test(chaos_${name} ${chaos} --runs 4)
  caps_protocol_test(chaos_${name}_long ${chaos} --runs 40)
  set_property(TEST plugins.chaos_${name}_long APPEND PROPERTY LABELS long)
endfunction()

foreach(protocol typed_dsgd scaled_dsgd)
  caps_conformance_test(${protocol} $<TARGET_FILE:test_algorithms> --protocol ${protocol})
endforeach()

# Beta must exceed the curvature of the suite's problem.
caps_conformance_test(walkman $<TARGET_FILE:walkman> --protocol walkman --set protocol.beta=200)

# Both suites for every built-in protocol.
foreach(protocol dsgd gossip_sgd pdmm_sgd admm_sgd pdmm_isvr admm_isvr c_admm
    fedavg fedprox scaffold fedbuff hierarchical_fedavg
    allreduce_sgd
    push_sum choco_sgd d_squared exact_diffusion gradient_tracking local_sgd
    diloco slowmo sparta demo sparseloco ad_psgd sync_sgd async_sgd
    async_diloco streaming_diloco easgd ringmaster_asgd)
  caps_conformance_test(${protocol} --protocol ${protocol})
  caps_chaos_test(${protocol} ${protocol})
endforeach()

# The convergence check takes 300 rounds, so these are short.
caps_conformance_test(noloco --protocol noloco --set protocol.local_steps=5)
caps_chaos_test(noloco noloco --set protocol.local_steps=5)

# Parameter server variants.
foreach(protocol local_sgd diloco)
  caps_conformance_test(served_${protocol} --protocol ${protocol} --set protocol.servers=1)
endforeach()

# Local updates with a ring all-reduce.
foreach(protocol local_sgd diloco slowmo)
  caps_conformance_test(ring_${protocol} --protocol ${protocol} --set protocol.collective=ring)
  caps_chaos_test(ring_${protocol} allreduce_sgd
    --set "protocol={name='${protocol}', collective='ring', local_steps=3}")
endforeach()

caps_conformance_test(butterfly --protocol allreduce_sgd --set protocol.collective=butterfly)
caps_chaos_test(butterfly allreduce_sgd --set protocol.collective=butterfly)

# Both suites with robust aggregation: protocol, rule and one more setting.
# Median and trimmed mean converge to the minimizer only on IID data.
foreach(case "sync_sgd trimmed_mean protocol.trim=1"
    "fedavg centered_clipping protocol.clip_iterations=2"
    "dsgd centered_clipping protocol.clip_radius=0.5"
    "local_sgd median topology.kind=full")
  string(REPLACE " " ";" case "${case}")
  list(POP_FRONT case protocol rule setting)
  set(settings --set protocol.aggregation=${rule} --set ${setting})
  caps_conformance_test(${protocol}_${rule} --protocol ${protocol} ${settings}
    --set partition.kind=iid)
  caps_chaos_test(${protocol}_${rule} ${protocol} ${settings})
endforeach()

# Regression cases from chaos tests: protocol, graph, seed, faults.
foreach(once "choco_sgd ring 24081 1,3,5" "choco_sgd random_regular 87582 1,2,3,4"
    "sync_sgd - 96778 1,2" "pdmm_sgd exponential 38974 4,5,6"
    "admm_isvr exponential 47960 3,5" "dsgd exponential 4638 2,3,4,5,6"
    "choco_sgd exponential 23572 1,2,3" "gradient_tracking exponential 60687 2,3,4"
    "admm_sgd exponential 16940 1,5" "sparseloco - 17 1,2"
    "async_sgd - 98533 1,3,5" "sync_sgd - 95883 3,4,6" "sync_sgd - 96408 2,3,4,5")
  string(REPLACE " " ";" once "${once}")
  list(GET once 0 protocol)
  list(GET once 1 graph)
  list(GET once 2 seed)
  list(GET once 3 faults)
  if(graph STREQUAL "-")
    set(graph)
  else()
    set(graph --set topology.kind=${graph})
  endif()
  caps_protocol_test(chaos_${protocol}_${seed}
    chaos ${PROJECT_SOURCE_DIR}/scenarios/protocols/${protocol}.toml --runs 1
    --first-seed ${seed} --faults ${faults} ${graph})
endforeach()

# Builds and runs new projects against a fresh installation.
add_test(NAME plugins.out_of_tree COMMAND ${CMAKE_COMMAND}
  -D BUILD=${PROJECT_BINARY_DIR}
  -D SCRATCH=${CMAKE_CURRENT_BINARY_DIR}/out_of_tree
  -D GENERATOR=${CMAKE_GENERATOR}
  -D COMPILER=${CMAKE_CXX_COMPILER}
  -D BUILD_TYPE=${CMAKE_BUILD_TYPE}
  -D SANITIZE=${CAPS_SANITIZE}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/out_of_tree.cmake)
caps_test_timeout(plugins.out_of_tree 300)
set_tests_properties(plugins.out_of_tree PROPERTIES
  LABELS "plugins;long" RESOURCE_LOCK installation
  ENVIRONMENT "OMP_NUM_THREADS=1;OPENBLAS_NUM_THREADS=1")

add_test(NAME plugins.built_ins COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test
  ${CMAKE_CURRENT_SOURCE_DIR}/built_ins ${CMAKE_CURRENT_BINARY_DIR}/built_ins
  --build-generator ${CMAKE_GENERATOR} --build-makeprogram ${CMAKE_MAKE_PROGRAM}
  --build-options -DROOT=${PROJECT_SOURCE_DIR} -DBUILD=${PROJECT_BINARY_DIR}
  -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}
  -DCMAKE_JOB_POOLS=compile=2 -DCMAKE_JOB_POOL_COMPILE=compile)
caps_test_timeout(plugins.built_ins 1800)
set_tests_properties(plugins.built_ins PROPERTIES
  LABELS "plugins;long" RESOURCE_LOCK installation PROCESSORS 2)
