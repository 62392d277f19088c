# Tests of actor and runtime behavior that differs for tensors on a device.
caps_test_program(tests_device LINK caps::runtime)
target_sources(tests_device PRIVATE $<TARGET_OBJECTS:caps_far_device>)
caps_test(PROGRAM tests_device FILE device_payloads_test.cpp LABELS device)
