# One test program per layer and one ctest entry per test file, so that LibTorch
# is loaded (half a second) only once per file.
find_package(Catch2 REQUIRED)
file(CONFIGURE OUTPUT catch_main.cpp
  CONTENT "#define CATCH_CONFIG_MAIN\n#include <catch2/catch.hpp>\n")
add_library(catch_main STATIC ${CMAKE_CURRENT_BINARY_DIR}/catch_main.cpp)
target_link_libraries(catch_main PUBLIC Catch2::Catch2)
caps_optimize(catch_main -O0)
include(caps_test)

# OpenBLAS and OpenMP threads of parallel tests would compete for the same cores.
# The test programs use glibc malloc, which is faster if it keeps freed memory.
set(caps_test_environment
  OMP_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1 MALLOC_MMAP_THRESHOLD_=33554432
  MALLOC_TRIM_THRESHOLD_=268435456 MALLOC_TOP_PAD_=16777216)
set(CAPS_TEST_PYTHON ${caps_default_python}
  CACHE FILEPATH "Python with the test packages of ./bootstrap")
# Stand-ins that start the program and the interpreters from fork servers; see
# support/forking.
set(caps_forked ${CMAKE_CURRENT_BINARY_DIR}/forked)
set(caps_forked_runtime ${caps_forked}/caps_runtime)
set(caps_forked_python ${caps_forked}/python3)
set(caps_forked_venv_python ${caps_forked}/venv_python)
list(APPEND caps_test_environment
  CAPS_RUNTIME=${caps_forked_runtime} CAPS_TEST_EXECUTABLE=$<TARGET_FILE:caps_runtime_program>
  CAPS_PYTHON=${caps_forked_python} PYTHONDONTWRITEBYTECODE=1)
# No test needs the plugins that pytest would find among the system's packages.
list(APPEND caps_test_environment PYTEST_DISABLE_PLUGIN_AUTOLOAD=1)

# Tests search the output for phrases, which a line break must not split. The
# guides and python.console remove this variable, to see what users see.
list(APPEND caps_test_environment CAPS_NO_WRAP=1)
# ctest hides the output of tests that do not fail. They append the cases that
# they skip to this file, which is printed after the summary. bootstrap then says
# which tests it left out.
set(caps_skipped_tests CAPS_SKIPPED_TESTS=${PROJECT_BINARY_DIR}/skipped.txt)
list(APPEND caps_test_environment ${caps_skipped_tests})
file(WRITE ${PROJECT_BINARY_DIR}/CTestCustom.cmake [=[
set(CTEST_CUSTOM_PRE_TEST "truncate --size=0 skipped.txt")
set(CTEST_CUSTOM_POST_TEST [[sh -c 'sort -u skipped.txt | sed "s/^/skipped: /"']]
  [[sh -c 'printenv CAPS_TEST_EPILOGUE || true']])
]=])
# The fixture python.pip_install installs the Python package here.
set(caps_test_venv ${PROJECT_BINARY_DIR}/venv)
# Disable fsync: test output need not survive a power loss.
find_library(CAPS_EATMYDATA eatmydata PATHS /usr/lib/x86_64-linux-gnu NO_CMAKE_FIND_ROOT_PATH)
if(CAPS_EATMYDATA AND NOT CAPS_SANITIZE)
  list(APPEND caps_test_environment LD_PRELOAD=${CAPS_EATMYDATA})
endif()
if(CAPS_SANITIZE)
  list(APPEND caps_test_environment CAPS_TEST_SANITIZED=1)
endif()

add_subdirectory(support)

add_subdirectory(actors)
add_subdirectory(checks)
add_subdirectory(cluster)
add_subdirectory(data)
add_subdirectory(device)
add_subdirectory(fuzz)
add_subdirectory(guides)
add_subdirectory(messages)
add_subdirectory(models)
add_subdirectory(plugins)
add_subdirectory(runtime)
add_subdirectory(runtime/python)
add_subdirectory(runtime/recording/debugger)
add_subdirectory(runtime/reporting/viewer)
add_subdirectory(wheel)

# What the entries of short_tier.txt need.
add_custom_target(short_tier)
add_dependencies(short_tier forking test_algorithms test_federated
  tests_actors tests_cluster tests_messages tests_models tests_replay tests_runtime tests_web)
