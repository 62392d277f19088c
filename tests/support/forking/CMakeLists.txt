# Fork servers for the program and the Python interpreters; see request.hpp.
# They start other programs, so they have no sanitizer.
add_library(fork_request STATIC request.cpp)
target_compile_features(fork_request PUBLIC cxx_std_23)
target_include_directories(fork_request PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(fork_request PUBLIC -O0)

add_executable(fork_standby standby.cpp)
target_link_libraries(fork_standby PRIVATE fork_request)
set_target_properties(fork_standby PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

add_library(fork_server MODULE server.cpp)
target_link_libraries(fork_server PRIVATE fork_request ${CMAKE_DL_LIBS})

add_custom_target(forking)
add_dependencies(forking fork_server fork_standby)
set(sockets ${caps_forked}/sockets)

# caps_fork_client(path program is_python): an executable that stands in for the
# program. A shell script would change the environment.
function(caps_fork_client path program is_python)
  cmake_path(GET path FILENAME name)
  add_executable(fork_client_${name} client.cpp)
  target_link_libraries(fork_client_${name} PRIVATE fork_request)
  target_compile_definitions(fork_client_${name} PRIVATE CAPS_FORK_PROGRAM="${program}"
    CAPS_FORK_IS_PYTHON=${is_python} CAPS_FORK_SOCKETS="${sockets}")
  set_target_properties(fork_client_${name} PROPERTIES
    OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${caps_forked})
  add_dependencies(forking fork_client_${name})
endfunction()

caps_fork_client(${caps_forked_runtime} $<TARGET_FILE:caps_runtime_program> false)
caps_fork_client(${caps_forked_python} ${CAPS_TEST_PYTHON} true)
caps_fork_client(${caps_forked_venv_python} ${caps_test_venv}/bin/python true)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS start_servers.sh.in)
file(READ start_servers.sh.in text)
string(CONFIGURE "${text}" text @ONLY)
file(GENERATE OUTPUT ${caps_forked}/start_servers CONTENT "${text}"
  FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)

add_test(NAME forking.servers COMMAND ${caps_forked}/start_servers)
set_tests_properties(forking.servers PROPERTIES FIXTURES_SETUP fork_servers TIMEOUT 60)
caps_set_test_environment(forking.servers)
set_tests_properties(forking.servers PROPERTIES FIXTURES_REQUIRED "")

add_test(NAME forking.forks COMMAND
  ${caps_forked_python} -m pytest ${CMAKE_CURRENT_SOURCE_DIR}/test_forking.py)
caps_test_timeout(forking.forks 60)
caps_set_test_environment(forking.forks)
