# `./bootstrap wheel` works in build/, so other builds skip these tests.
if(NOT PROJECT_BINARY_DIR STREQUAL "${PROJECT_SOURCE_DIR}/build")
  return()
endif()

add_test(NAME wheel.build COMMAND ${PROJECT_SOURCE_DIR}/bootstrap wheel)
add_test(NAME wheel.bare_systems
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_CURRENT_BINARY_DIR}/systems)
set_tests_properties(wheel.build PROPERTIES FIXTURES_SETUP wheel)
set_tests_properties(wheel.bare_systems PROPERTIES
  FIXTURES_REQUIRED wheel SKIP_RETURN_CODE 77)
set_tests_properties(wheel.build wheel.bare_systems PROPERTIES
  LABELS "wheel;long" TIMEOUT 2400)
