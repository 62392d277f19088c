cmake_minimum_required(VERSION 4.4)
project(caps VERSION 0.1.0 LANGUAGES CXX
        DESCRIPTION "Asynchronous and decentralized training on actors")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")

option(CAPS_TESTS "Build the tests" ON)
option(CAPS_BENCH "Build the benchmarks (caps_bench)" ON)
# Warnings are errors only with the tested compiler and processor.
set(caps_werror OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU
   AND CMAKE_CXX_COMPILER_VERSION MATCHES "^16\\."
   AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set(caps_werror ON)
endif()
option(CAPS_WERROR "Turn warnings into errors" ${caps_werror})
option(CAPS_LARGE_UNITS "In a unity build, compile each library as one unit" OFF)
option(CAPS_FUZZ "Build the fuzzers with libFuzzer (requires Clang)" OFF)
set(CAPS_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(caps_compiler_launcher)
include(caps_options)
include(caps_dependencies)
include(caps_plugin)
caps_plugin_target(INCLUDE "${PROJECT_SOURCE_DIR}" VERSION "${PROJECT_VERSION}")

# A layer depends only on those listed before it.
add_subdirectory(messages)
add_subdirectory(models)
add_subdirectory(actors)
add_subdirectory(runtime)

include(caps_install)

if(CAPS_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(CAPS_BENCH)
  add_subdirectory(tests/bench EXCLUDE_FROM_ALL)
endif()
