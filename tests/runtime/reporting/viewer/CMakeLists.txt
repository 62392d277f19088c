caps_test_program(tests_web PRECOMPILE LINK caps::reporting Boost::headers)
target_sources(tests_web PRIVATE
  ../../recording/debugger/synthetic_recording.cpp speed_test.cpp)

caps_test(PROGRAM tests_web FILE viewer_api_test.cpp)
caps_test(PROGRAM tests_web FILE web_server_test.cpp)

# Browser tests of the viewer on real recordings. Skipped if Chromium, Node.js
# or npm is missing, and in sanitizer builds, which are too slow.
if(NOT CAPS_SANITIZE)
  add_test(NAME web.page COMMAND bash
    ${CMAKE_CURRENT_SOURCE_DIR}/page_test.sh
    $<TARGET_FILE:caps_runtime_program> ${CMAKE_CURRENT_BINARY_DIR}/page)
  set_tests_properties(web.page PROPERTIES
    TIMEOUT 2600 COST 600 LABELS web SKIP_RETURN_CODE 77
    ENVIRONMENT
    "OMP_NUM_THREADS=1;OPENBLAS_NUM_THREADS=1;CAPS_NO_WRAP=1;${caps_skipped_tests}")
endif()
