# Before glibc 2.34, forkpty is in libutil.
caps_test_program(tests_replay PRECOMPILE LINK caps::recording util)
target_sources(tests_replay PRIVATE
  synthetic_recording.cpp speed_test.cpp terminal.cpp)

caps_test(PROGRAM tests_replay FILE cursor_test.cpp)
caps_test(PROGRAM tests_replay FILE event_query_test.cpp)
caps_test(PROGRAM tests_replay FILE exports_test.cpp)
caps_test(PROGRAM tests_replay FILE prompt_test.cpp)
caps_test(PROGRAM tests_replay FILE recording_file_test.cpp)
caps_test(PROGRAM tests_replay FILE search_test.cpp)
caps_test(PROGRAM tests_replay FILE session_test.cpp)
