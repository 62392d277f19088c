# Does not link LibTorch, so it starts in milliseconds.
caps_test_program(tests_messages LINK caps::messages)

caps_test(PROGRAM tests_messages FILE base/csv_records_test.cpp)
caps_test(PROGRAM tests_messages FILE base/options_test.cpp)
caps_test(PROGRAM tests_messages FILE base/random_stream_test.cpp)
caps_test(PROGRAM tests_messages FILE payload_chunks_test.cpp)
caps_test(PROGRAM tests_messages FILE error_code_test.cpp)
caps_test(PROGRAM tests_messages FILE tensor_payload_test.cpp)
caps_test(PROGRAM tests_messages FILE types_test.cpp)
