# Tests of the Python package. Virtual environments are ctest fixtures, so each
# is created only if a selected test needs it.

# caps_python_test(name [REQUIRES fixture] [LABELS ...] COMMAND ...): adds the
# test python.<name>, which is also a fixture of that name.
function(caps_python_test name)
  cmake_parse_arguments(ARG "" "REQUIRES" "LABELS;COMMAND" ${ARGN})
  add_test(NAME python.${name} COMMAND ${ARG_COMMAND}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(python.${name} PROPERTIES LABELS "python;${ARG_LABELS}"
    FIXTURES_SETUP python.${name} FIXTURES_REQUIRED "${ARG_REQUIRES}")
  if(long IN_LIST ARG_LABELS)
    caps_test_timeout(python.${name} 2400)
  else()
    caps_test_timeout(python.${name} 900)
  endif()
  caps_set_test_environment(python.${name})
endfunction()

# caps_pytest(name python path [arguments of caps_python_test])
function(caps_pytest name python path)
  caps_python_test(${name} ${ARGN} COMMAND ${python} -m pytest ${path})
  set_property(TEST python.${name} APPEND PROPERTY ENVIRONMENT_MODIFICATION CAPS_PYTHON=set:${python})
endfunction()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(checks ${PROJECT_SOURCE_DIR}/tests/checks)
set(make_venv bash ${here}/make_venv.sh ${CAPS_TEST_PYTHON})
set(bin ${caps_test_venv}/bin)
set(python ${caps_forked_venv_python})

caps_python_test(venv COMMAND
  ${make_venv} ${caps_test_venv} ${here}/requirements.txt --system-site-packages)
caps_python_test(lint REQUIRES python.venv COMMAND ${bin}/ruff check --no-cache)
caps_python_test(format REQUIRES python.venv COMMAND ${bin}/ruff format --no-cache --diff)
caps_python_test(import_cycles REQUIRES python.venv COMMAND
  ${bin}/python -B -m pytest ${checks}/test_import_cycles.py)
caps_python_test(api_page REQUIRES python.venv COMMAND
  ${bin}/python -B cmake/manual/python_api.py --check)
caps_python_test(pip_install REQUIRES python.venv COMMAND
  ${bin}/python -m pip install --no-index --no-build-isolation -C program=false .)

# caps_pytest_folder(folder names...): python.<name> runs <folder>/test_<name>.py.
function(caps_pytest_folder folder)
  foreach(name IN LISTS ARGN)
    caps_pytest(${name} ${python} ${here}/${folder}/test_${name}.py
      REQUIRES python.pip_install)
  endforeach()
endfunction()

caps_pytest_folder(commands
  bootstrap client console download entry_settings
  install new_protocol pip_backend python_commands refusals
  shipped_scenarios)
caps_pytest_folder(costs
  calibrate compute_time field_sizes memory prediction speedups target
  target_scale time_breakdown time_unit traffic)
caps_pytest_folder(extensions
  author_errors capabilities compressors ddp edge_compression example_protocols flops launch
  exact_numbers fragments launch_idioms option_names replies
  model_functions parts peer_algorithm pipeline_patterns plugin_crashes
  protocol_model protocols)
caps_pytest_folder(faults
  availability counts endings late_start leftovers losses lost_directory offline_clients
  planned_faults random_signals recovery rejoin resume_locks server_faults slow_hosts stops)
caps_pytest_folder(generated
  feature_pairs generated)
caps_pytest_folder(methods
  allreduce allreduce_variants caps_study collectives compressor_defaults condensed_ring dsgd
  event_loop feature_table federated idle_clients
  low_communication objective per_tensor primal_dual protocol_defaults ringmaster robust)
caps_pytest_folder(inputs
  cluster_setups saved_tables)
caps_pytest_folder(networks
  backpressure devices edge_list network real_network slow_transfers transport)
caps_pytest_folder(recordings
  branches checkpoints divergence kept_sources moved_runs released_runs replay
  result_models saved_runs task_recordings waits)
caps_pytest_folder(reports
  columns landscape_figures report report_figures study study_file study_rules
  goodput participation study_columns study_results study_slurm time_curves)
caps_pytest_folder(security
  approval client_independence noise non_interference policy privacy private_data
  private_runs sensitivity)
caps_pytest_folder(training
  compiled_models data_loading evaluation evaluation_batches federated_data gpt gradients held_out
  loss_scaling metrics
  learning_rates steps stopping task_optimizers task_semantics tensor_policies)
caps_pytest_folder(training
  time_backlog time_cuts time_model time_plan time_schedule time_stragglers)
caps_pytest_folder(executors
  data_order fork_server intra_op_threads late_changes local_steps old_kernel optimizer_state overlap
  shared_vectors task_failures wire executor accelerators)
set_property(TEST python.caps_study python.compressor_defaults python.feature_pairs
  python.generated python.launch_idioms python.objective python.transport
  APPEND PROPERTY LABELS long)
caps_test_timeout(python.compressor_defaults 2400)
caps_test_timeout(python.objective 2400)
caps_test_timeout(python.recovery 1800)
caps_test_timeout(python.robust 1200)
caps_test_timeout(python.shipped_scenarios 3600)
caps_pytest(large_payloads ${python} ${here}/networks/test_large_payloads.py
  LABELS long REQUIRES python.pip_install)
set_tests_properties(python.large_payloads PROPERTIES RUN_SERIAL ON)
caps_pytest(hostile_directories ${python}
  "${here}/security/test_hostile_directories.py;-k;not test_matrix"
  REQUIRES python.pip_install)
caps_pytest(hostile_directories_matrix ${python}
  ${here}/security/test_hostile_directories.py::test_matrix
  LABELS long REQUIRES python.pip_install)
set_property(TEST python.example_protocols python.shipped_scenarios
  APPEND PROPERTY ENVIRONMENT_MODIFICATION
  CAPS_RELAY_SGD=set:$<TARGET_FILE:relay_sgd> CAPS_WALKMAN=set:$<TARGET_FILE:walkman>)
caps_pytest(policy_variants ${python} ${here}/security/test_policy_variants.py
  LABELS long REQUIRES python.pip_install)
set_property(TEST python.peer_algorithm python.policy python.policy_variants python.privacy
  python.approval python.sensitivity python.slow_hosts
  python.client_independence python.private_runs
  python.capabilities APPEND PROPERTY ENVIRONMENT_MODIFICATION
  CAPS_TEST_ALGORITHMS=set:$<TARGET_FILE:test_algorithms>)
set_property(TEST python.study APPEND PROPERTY ENVIRONMENT_MODIFICATION
  CAPS_RELAY_SGD=set:$<TARGET_FILE:relay_sgd>)
set_property(TEST python.author_errors APPEND PROPERTY ENVIRONMENT_MODIFICATION
  CAPS_TEST_MISTAKES=set:$<TARGET_FILE:tutorial_mistakes>)
set_property(TEST python.plugin_crashes APPEND PROPERTY ENVIRONMENT_MODIFICATION
  CAPS_TEST_CRASHING=set:$<TARGET_FILE:crashing>)
set_property(TEST python.federated python.non_interference APPEND PROPERTY ENVIRONMENT_MODIFICATION
  CAPS_TEST_FEDERATED=set:$<TARGET_FILE:test_federated>)

# The conformance and chaos suites on the example protocols.
set(examples ${PROJECT_SOURCE_DIR}/scenarios/examples/protocols)
set(program ${CMAKE_COMMAND} -E env CAPS_PYTHON=${python} ${caps_forked_runtime})
caps_python_test(conformance_diloco REQUIRES python.venv LABELS long COMMAND
  ${program} test-protocol ${examples}/diloco.py:DiLoCo --timeout 900 --force
  --out ${CMAKE_CURRENT_BINARY_DIR}/conformance/diloco)
caps_python_test(conformance_decoupled_diloco REQUIRES python.venv LABELS long COMMAND
  ${program} test-protocol ${examples}/decoupled_diloco.py:DecoupledDiLoCo --timeout 900 --force
  --set protocol.radial=false # only the plain mean reaches the minimizer
  --out ${CMAKE_CURRENT_BINARY_DIR}/conformance/decoupled_diloco)
foreach(class DSGD FedProx)
  string(TOLOWER ${class} name)
  caps_python_test(conformance_${name} REQUIRES python.venv LABELS long COMMAND
    ${program} test-protocol ${examples}/${name}.py:${class} --timeout 900 --force
    --out ${CMAKE_CURRENT_BINARY_DIR}/conformance/${name})
  caps_python_test(chaos_${name} REQUIRES python.venv LABELS long COMMAND
    ${program} chaos ${examples}/${name}.toml --runs 10)
endforeach()

caps_test_without_shortcuts(python.checkpoints)
caps_test_without_forks(python.fork_server python.hostile_directories
  python.hostile_directories_matrix python.install python.memory python.old_kernel
  python.python_commands python.transport)

if(NOT CAPS_SANITIZE)
  caps_python_test(types COMMAND
    ${CAPS_TEST_PYTHON} ${checks}/check_types.py ${caps_test_venv}-types)
  set_tests_properties(python.types PROPERTIES SKIP_RETURN_CODE 77)
  add_subdirectory(third_party)
endif()
