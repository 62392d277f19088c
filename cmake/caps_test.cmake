# caps_test_timeout(name seconds): more with sanitizers, which are slow.
function(caps_test_timeout name seconds)
  if(CAPS_SANITIZE)
    math(EXPR seconds "${seconds} * 8")
  endif()
  # ctest begins with what may take longest, also the first time.
  set_tests_properties(${name} PROPERTIES TIMEOUT ${seconds} COST ${seconds})
endfunction()

# caps_set_test_environment(name...): as tests/CMakeLists.txt says.
function(caps_set_test_environment)
  set_tests_properties(${ARGN} PROPERTIES
    ENVIRONMENT "${caps_test_environment}"
    ENVIRONMENT_MODIFICATION LD_LIBRARY_PATH=path_list_prepend:${caps_test_libraries})
endfunction()

# caps_test(PROGRAM name FILE file.cpp [LABELS ...] [TIMEOUT seconds])
#
# Adds a test file to a test program and registers its cases as one ctest
# entry. Every case of the file carries the tag [file] (the name without
# _test.cpp), which is how the entry picks them. Files of a program are compiled
# together: one whose helpers have the names of others' is in a namespace of its
# own.
function(caps_test_program name)
  cmake_parse_arguments(ARG "" "" "LINK" ${ARGN})
  add_executable(${name})
  target_link_libraries(${name} PRIVATE caps_options Catch2::Catch2WithMain ${ARG_LINK})
  caps_optimize(${name} -O0)
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests")
endfunction()

function(caps_test)
  cmake_parse_arguments(ARG "" "PROGRAM;FILE;TIMEOUT" "LABELS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 120)
  endif()
  target_sources(${ARG_PROGRAM} PRIVATE ${ARG_FILE})
  get_filename_component(stem ${ARG_FILE} NAME_WE)
  string(REGEX REPLACE "_test$" "" tag ${stem})
  string(REGEX REPLACE "^tests_" "" floor ${ARG_PROGRAM})
  # Later versions fail by themselves if no case has the tag.
  set(warn "")
  if(Catch2_VERSION VERSION_LESS 3)
    set(warn --warn NoTests)
  endif()
  add_test(NAME ${floor}.${tag} COMMAND ${ARG_PROGRAM} "[${tag}]" ${warn})
  caps_test_timeout(${floor}.${tag} ${ARG_TIMEOUT})
  set_tests_properties(${floor}.${tag} PROPERTIES LABELS "${floor};${ARG_LABELS}")
  caps_set_test_environment(${floor}.${tag})
endfunction()
