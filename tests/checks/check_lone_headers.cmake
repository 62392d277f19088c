# Compiles each header that has no matching source file. ROOT is the source
# tree, BUILD the build directory, and LIST the headers found at configure time.
cmake_minimum_required(VERSION 4.4)

if(NOT DEFINED ENV{CAPS_LONG_TESTS})
  message("skipped: takes two minutes; set CAPS_LONG_TESTS=1")
  return()
endif()

include(${CMAKE_CURRENT_LIST_DIR}/lone_headers.cmake)

find_lone_headers(${ROOT} now)
file(READ ${LIST} before)
if(NOT "${now}" STREQUAL "${before}")
  execute_process(COMMAND ${CMAKE_COMMAND} ${BUILD}
    OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
endif()
execute_process(COMMAND ${CMAKE_COMMAND} --build ${BUILD} --target lone_headers
  --parallel 2
  COMMAND_ERROR_IS_FATAL ANY)
