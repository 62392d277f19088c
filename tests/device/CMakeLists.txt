# Tests of actor and runtime behavior that differs for tensors on a device.
caps_test_program(tests_device PRECOMPILE LINK caps::runtime)
target_sources(tests_device PRIVATE $<TARGET_OBJECTS:caps_emulated_device>)
caps_test(PROGRAM tests_device FILE device_payloads_test.cpp LABELS device)

add_test(NAME device.python_task COMMAND ${CAPS_TEST_PYTHON}
  ${CMAKE_CURRENT_SOURCE_DIR}/python_task.py privateuseone
  $<TARGET_FILE:caps_runtime_program> --plugin $<TARGET_FILE:emulated_device>)
set_tests_properties(device.python_task PROPERTIES LABELS "device;long")
caps_test_timeout(device.python_task 600)
caps_set_test_environment(device.python_task)

# The emulated accelerator needs the PyTorch of environment.yml.
if(NOT CAPS_SANITIZE)
  set(python ${CAPS_TEST_PYTHON})
  if(NOT CAPS_CONDA_PREFIX)
    set(python bash ${PROJECT_SOURCE_DIR}/tests/runtime/python/with_current_pytorch.sh
      ${CAPS_TEST_PYTHON} ${PROJECT_BINARY_DIR}/conda-pytorch)
  endif()
  add_test(NAME device.python_executor
    COMMAND ${python} -m pytest ${CMAKE_CURRENT_SOURCE_DIR}/test_python_executor.py)
  set_tests_properties(device.python_executor PROPERTIES LABELS "device;long"
    SKIP_RETURN_CODE 77 RESOURCE_LOCK conda-pytorch) # other tests also install it
  caps_test_timeout(device.python_executor 2400)
  caps_set_test_environment(device.python_executor)
  set_property(TEST device.python_executor APPEND PROPERTY ENVIRONMENT_MODIFICATION
    CAPS_RUNTIME=set:$<TARGET_FILE:caps_runtime_program>
    PYTHONPATH=set:${PROJECT_SOURCE_DIR}/runtime/python)
  caps_test_without_shortcuts(device.python_executor)
endif()
