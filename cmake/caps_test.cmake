# caps_test_timeout(name seconds): sets a timeout that only a hang reaches.
# `seconds` bounds the default cases on an idle machine. The margin covers the
# further cases of test-all, a busy machine and sanitizers.
function(caps_test_timeout name seconds)
  set(margin 4)
  if(CAPS_SANITIZE)
    set(margin 8)
  endif()
  math(EXPR timeout "${seconds} * ${margin}")
  # COST makes ctest start the longest tests first, even without timing data.
  set_tests_properties(${name} PROPERTIES TIMEOUT ${timeout} COST ${seconds})
endfunction()

# caps_set_test_environment(name...): applies the environment defined in
# tests/CMakeLists.txt.
function(caps_set_test_environment)
  set_tests_properties(${ARGN} PROPERTIES ENVIRONMENT "${caps_test_environment}")
  set_property(TEST ${ARGN} APPEND PROPERTY FIXTURES_REQUIRED fork_servers)
endfunction()

# caps_test_without_forks(name...): starts every program and interpreter of these
# tests anew. Use it for tests of what happens while a program loads or imports,
# and for those that inspect a process tree.
function(caps_test_without_forks)
  set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT_MODIFICATION CAPS_TEST_NO_FORK=set:1)
endfunction()

# caps_test_without_shortcuts(name...): runs these tests as users run the
# program, with fsync and without fork servers.
function(caps_test_without_shortcuts)
  caps_test_without_forks(${ARGN})
  set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT_MODIFICATION LD_PRELOAD=unset:)
endfunction()

# caps_test_program(name [PREFIX text] [PRECOMPILE] LINK ...): a Catch2 program.
# The prefix of its ctest entries is by default the name without "tests_".
function(caps_test_program name)
  cmake_parse_arguments(ARG "PRECOMPILE" "PREFIX" "LINK" ${ARGN})
  if(NOT ARG_PREFIX)
    string(REGEX REPLACE "^tests_" "" ARG_PREFIX ${name})
  endif()
  add_executable(${name})
  target_link_libraries(${name} PRIVATE caps_options catch_main ${ARG_LINK})
  caps_optimize(${name} -O0)
  if(ARG_PRECOMPILE)
    caps_precompile(${name} -O0)
  endif()
  set_target_properties(${name} PROPERTIES CAPS_TEST_PREFIX ${ARG_PREFIX}
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests")
endfunction()

# caps_test(PROGRAM name FILE file.cpp [LABELS ...] [TIMEOUT seconds])
#
# Adds a file to a test program and registers it as one ctest entry. The entry
# selects cases by the tag [file], the file name without _test.cpp. Test
# programs are unity builds, so each file has a namespace of its own name.
function(caps_test)
  cmake_parse_arguments(ARG "" "PROGRAM;FILE;TIMEOUT" "LABELS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 240)
  endif()
  target_sources(${ARG_PROGRAM} PRIVATE ${ARG_FILE})
  get_filename_component(stem ${ARG_FILE} NAME_WE)
  string(REGEX REPLACE "_test$" "" tag ${stem})
  get_target_property(layer ${ARG_PROGRAM} CAPS_TEST_PREFIX)
  add_test(NAME ${layer}.${tag} COMMAND sh ${PROJECT_SOURCE_DIR}/tests/support/run_cases.sh
    $<TARGET_FILE:${ARG_PROGRAM}> ${tag} --warn NoTests)
  caps_test_timeout(${layer}.${tag} ${ARG_TIMEOUT})
  set_tests_properties(${layer}.${tag} PROPERTIES LABELS "${layer};${ARG_LABELS}")
  caps_set_test_environment(${layer}.${tag})
endfunction()
