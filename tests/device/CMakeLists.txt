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
