# Tests on hosts in network namespaces; see README.md.

# caps_system_test(name python [arguments...]): runs test_<name>.py, without a
# suffix "_long", as cluster.<name>. The arguments are for pytest.
function(caps_system_test name python)
  string(REGEX REPLACE "_long$" "" file ${name})
  add_test(NAME cluster.${name}
    COMMAND ${python} -m pytest -rsxP ${CMAKE_CURRENT_SOURCE_DIR}/test_${file}.py ${ARGN})
  set_tests_properties(cluster.${name} PROPERTIES
    LABELS "cluster;long" SKIP_REGULAR_EXPRESSION "SKIPPED .* namespaces")
  if(CAPS_SANITIZE) # beside other tests, instrumented hosts miss their timeouts
    set_tests_properties(cluster.${name} PROPERTIES RUN_SERIAL ON)
  endif()
  caps_test_timeout(cluster.${name} 1800)
  caps_set_test_environment(cluster.${name})
  set_property(TEST cluster.${name} APPEND PROPERTY ENVIRONMENT_MODIFICATION
    CAPS_RUNTIME=set:$<TARGET_FILE:caps_runtime_program>)
endfunction()

foreach(name checks faults fencing routes schedulers schedules slow_links slurm_studies stops)
  caps_system_test(${name} ${CAPS_TEST_PYTHON})
endforeach()
caps_test_without_forks(cluster.slurm_studies)
# The full tier has only the case with "default" in its name.
caps_system_test(cuts ${CAPS_TEST_PYTHON} -k default)
caps_system_test(cuts_long ${CAPS_TEST_PYTHON} -k "not default")
set_tests_properties(cluster.cuts PROPERTIES LABELS cluster RUN_SERIAL ON)

set(venv ${caps_test_venv}-kubernetes)
add_test(NAME cluster.kubernetes_venv
  COMMAND bash ${PROJECT_SOURCE_DIR}/tests/runtime/python/make_venv.sh ${CAPS_TEST_PYTHON}
    ${venv} ${CMAKE_CURRENT_SOURCE_DIR}/requirements.txt --system-site-packages)
set_tests_properties(cluster.kubernetes_venv PROPERTIES
  LABELS "cluster;long" FIXTURES_SETUP kubernetes_venv)
caps_test_timeout(cluster.kubernetes_venv 600)
caps_system_test(kubernetes ${venv}/bin/python)
set_tests_properties(cluster.kubernetes PROPERTIES FIXTURES_REQUIRED kubernetes_venv)
