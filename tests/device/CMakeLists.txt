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

# caps_device_pytest(name labels): device.<name> runs test_<name>.py.
function(caps_device_pytest name labels)
  add_test(NAME device.${name}
    COMMAND ${CAPS_TEST_PYTHON} -m pytest ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(device.${name} PROPERTIES LABELS "${labels}")
  caps_test_timeout(device.${name} 2400)
  caps_set_test_environment(device.${name})
  set_property(TEST device.${name} APPEND PROPERTY ENVIRONMENT_MODIFICATION
    CAPS_RUNTIME=set:$<TARGET_FILE:caps_runtime_program>
    CAPS_PYTHON=set:${CAPS_TEST_PYTHON}
    CAPS_TEST_PLUGIN=set:$<TARGET_FILE:emulated_device>
    PYTHONPATH=set:${PROJECT_SOURCE_DIR}/runtime/python)
  caps_test_without_shortcuts(device.${name})
endfunction()

if(NOT CAPS_SANITIZE)
  caps_device_pytest(assignment "device;long")
  caps_device_pytest(built_in_copies device)
  caps_device_pytest(python_executor "device;long")
  caps_device_pytest(built_in "device;long")
  caps_device_pytest(embedded device)
  caps_device_pytest(flat_optimizer device)
endif()
