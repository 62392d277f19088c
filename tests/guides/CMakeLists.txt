# Runs the commands in the guides and compares their output with the text. The
# guides assume the speed of a release build.
add_test(NAME guides.runner COMMAND bash
  ${CMAKE_CURRENT_SOURCE_DIR}/run_guide_test.sh)
set(guide_tests guides.runner)

# caps_guide(name file [part]): tests a guide or one of its parts.
function(caps_guide name file)
  add_test(NAME guides.${name} COMMAND bash
    ${CMAKE_CURRENT_SOURCE_DIR}/run_guide.sh ${PROJECT_SOURCE_DIR}/${file}
    $<TARGET_FILE:caps_runtime_program> ${ARGN})
  set(guide_tests ${guide_tests} guides.${name} PARENT_SCOPE)
endfunction()

# Sanitizer builds are too slow for these tests.
if(NOT CAPS_SANITIZE)
  caps_guide(actor_tutorial runtime/docs/tutorials/cpp_protocol.md)
  caps_guide(cluster runtime/docs/tutorials/cluster.md)
  caps_guide(cluster_failures runtime/docs/how_to/host_failures.md)
  caps_guide(cluster_launchers runtime/docs/how_to/launchers.md)
  caps_guide(cluster_security runtime/docs/how_to/security.md)
  caps_guide(compression runtime/docs/how_to/compression.md)
  caps_guide(contributing CONTRIBUTING.md)
  caps_guide(cross_device runtime/docs/tutorials/cross_device.md)
  caps_guide(data_parallel runtime/docs/concepts/data_parallel.md)
  caps_guide(debugger runtime/docs/reference/debugger.md)
  caps_guide(examples scenarios/examples/README.md)
  caps_guide(federated runtime/docs/how_to/federated.md)
  caps_guide(first README.md)
  caps_guide(fragments runtime/docs/how_to/fragments.md)
  caps_guide(frameworks tests/bench/frameworks/README.md)
  caps_guide(getting_started runtime/docs/tutorials/getting_started.md)
  caps_guide(installation runtime/docs/tutorials/installation.md)
  caps_guide(landscape runtime/docs/how_to/landscapes.md)
  caps_guide(language_models runtime/docs/tutorials/language_models.md)
  caps_guide(large_models runtime/docs/how_to/large_models.md)
  caps_guide(launch runtime/docs/tutorials/launch.md)
  caps_guide(local_updates runtime/docs/concepts/local_updates.md)
  caps_guide(membership runtime/docs/how_to/membership.md)
  caps_guide(memory runtime/docs/concepts/memory.md)
  caps_guide(model runtime/docs/concepts/protocol_model.md)
  caps_guide(models runtime/docs/concepts/determinism.md)
  caps_guide(network runtime/docs/how_to/networks.md)
  caps_guide(network_validation runtime/docs/reference/validation.md)
  caps_guide(own runtime/docs/how_to/own_data.md)
  caps_guide(parts runtime/docs/how_to/parts.md)
  caps_guide(peer tests/peer/README.md)
  caps_guide(peers runtime/docs/concepts/peers.md)
  caps_guide(plug_in runtime/docs/tutorials/python_protocol.md)
  caps_guide(privacy runtime/docs/how_to/privacy.md)
  caps_guide(protocols runtime/docs/concepts/protocols.md)
  caps_guide(python runtime/docs/tutorials/own_model.md)
  caps_guide(python_protocols runtime/docs/reference/python_protocols.md)
  caps_guide(python_replay runtime/docs/how_to/python_replay.md)
  caps_guide(replay runtime/docs/tutorials/replay.md)
  caps_guide(reports runtime/docs/how_to/reports.md)
  caps_guide(robust runtime/docs/how_to/robust.md)
  caps_guide(roles runtime/docs/reference/roles.md)
  caps_guide(scenarios runtime/docs/tutorials/scenarios.md)
  caps_guide(seeds runtime/docs/reference/reproductions.md)
  caps_guide(steps runtime/docs/how_to/steps.md)
  caps_guide(studies runtime/docs/reference/study_results.md)
  caps_guide(study runtime/docs/tutorials/compare_methods.md)
  caps_guide(tasks runtime/docs/reference/tasks.md)
  caps_guide(tests tests/README.md)
  caps_guide(time runtime/docs/how_to/time.md)
  caps_guide(gpus runtime/docs/concepts/gpus.md)
  caps_guide(host_costs runtime/docs/how_to/host_costs.md)
  caps_guide(calibration runtime/docs/how_to/calibration.md)
  caps_guide(web runtime/docs/how_to/viewer.md)
endif()

set_tests_properties(${guide_tests} PROPERTIES
  TIMEOUT 7200 COST 600 LABELS guides)
caps_set_test_environment(${guide_tests})

if(TEST guides.getting_started)
  set_property(TEST guides.seeds APPEND PROPERTY LABELS long)
  caps_test_without_shortcuts(guides.getting_started)
  caps_test_without_forks(guides.membership) # it kills a child of the program
endif()

if(TEST guides.python)
  set_property(TEST guides.python guides.python_replay guides.study guides.actor_tutorial
    APPEND PROPERTY FIXTURES_REQUIRED python.pip_install)
  set_property(TEST guides.python guides.python_replay guides.study guides.actor_tutorial
    APPEND PROPERTY ENVIRONMENT_MODIFICATION
    PATH=path_list_prepend:${caps_test_venv}/bin CAPS_PYTHON=set:${caps_forked_venv_python})
  # This guide finds its interpreter through PATH, as its readers do.
  set_property(TEST guides.python APPEND PROPERTY ENVIRONMENT_MODIFICATION CAPS_PYTHON=unset:)
endif()

# The plugin uses this build's settings. Installing writes to the build
# directory, hence the lock.
if(TEST guides.plug_in)
  set(plugin_guides guides.actor_tutorial guides.plug_in guides.roles)
  set_tests_properties(${plugin_guides} PROPERTIES RESOURCE_LOCK installation)
  set_property(TEST ${plugin_guides} APPEND PROPERTY ENVIRONMENT
    CMAKE_GENERATOR=${CMAKE_GENERATOR} CMAKE_BUILD_TYPE=${CMAKE_BUILD_TYPE}
    CXX=${CMAKE_CXX_COMPILER})
endif()

# The manual. Its tools come from PyPI, and ./bootstrap docs writes to build/.
if(PROJECT_BINARY_DIR STREQUAL "${PROJECT_SOURCE_DIR}/build")
  add_test(NAME manual.build COMMAND ${PROJECT_SOURCE_DIR}/bootstrap docs)
  add_test(NAME manual.site COMMAND
    ${PROJECT_BINARY_DIR}/venv-docs/bin/python -B ${CMAKE_CURRENT_SOURCE_DIR}/test_manual.py)
  set_tests_properties(manual.build PROPERTIES FIXTURES_SETUP manual)
  set_tests_properties(manual.site PROPERTIES FIXTURES_REQUIRED manual
    ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${PROJECT_BINARY_DIR}/conda-docs/bin)
  set_tests_properties(manual.build manual.site PROPERTIES LABELS "guides;long" TIMEOUT 1200)
endif()
