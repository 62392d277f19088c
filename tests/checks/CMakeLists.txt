# Static checks of the source tree.

set(check_layers ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/check_layers.cmake)
add_test(NAME checks.layers COMMAND ${check_layers})

# The check must detect each kind of violation.
add_test(NAME checks.layer_violations COMMAND
  ${CMAKE_COMMAND} -D CHECK=${CMAKE_CURRENT_SOURCE_DIR}/check_layers.cmake
  -D SCRATCH=${CMAKE_CURRENT_BINARY_DIR}/violations
  -P ${CMAKE_CURRENT_SOURCE_DIR}/check_layers_test.cmake)

add_test(NAME checks.public_headers COMMAND ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/check_public_headers.cmake)

# Sanitizer builds lack some entries.
if(NOT CAPS_SANITIZE)
  add_test(NAME checks.short_tier COMMAND
    ${CMAKE_CURRENT_SOURCE_DIR}/check_short_tier.sh ${PROJECT_BINARY_DIR})
  set_tests_properties(checks.short_tier PROPERTIES TIMEOUT 300 LABELS checks)
endif()

# The driver of ./bootstrap test-all.
add_test(NAME checks.run_all COMMAND
  ${CAPS_TEST_PYTHON} -B -m pytest ${CMAKE_CURRENT_SOURCE_DIR}/test_run_all.py)
set_tests_properties(checks.run_all PROPERTIES TIMEOUT 300 LABELS checks)

# Versions of clang-format disagree, so python.venv installs a pinned one.
add_test(NAME checks.format COMMAND find messages models actors runtime scenarios tests
  -name *.[ch]pp -exec ${caps_test_venv}/bin/clang-format --dry-run --Werror {} +
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(checks.format PROPERTIES LABELS checks FIXTURES_REQUIRED python.venv)
caps_test_timeout(checks.format 300)

# caps_lint(language linter [arguments]): lints the files of new_files.py, if
# the linter is installed.
function(caps_lint language linter)
  add_test(NAME checks.${language} COMMAND sh -c [[
    command -v "$0" && exec "$@"
    echo "$0 is missing; ./bootstrap test --full installs it as root" >>"$CAPS_SKIPPED_TESTS"
    exit 77]]
    ${linter} ${CAPS_TEST_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_${language}.py ${ARGN})
  set_tests_properties(checks.${language} PROPERTIES
    LABELS checks SKIP_RETURN_CODE 77 ENVIRONMENT ${caps_skipped_tests})
  caps_test_timeout(checks.${language} 900)
endfunction()

if(NOT CAPS_SANITIZE)
  caps_lint(cpp clang-tidy-22 ${PROJECT_BINARY_DIR})
  caps_lint(shell shellcheck)
  caps_lint(typescript npx ${PROJECT_BINARY_DIR}/npm)
endif()

add_test(NAME checks.deployment COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_deployment.sh
  ${PROJECT_BINARY_DIR}/conda-linters)
set_tests_properties(checks.deployment PROPERTIES LABELS "checks;long" TIMEOUT 900)

# Checks that headers without a matching source file (see check_layers.cmake)
# are self-contained. Each gets a generated source file, which the test compiles
# incrementally.
set(lone_headers_list ${CMAKE_CURRENT_BINARY_DIR}/lone_headers.txt)
include(lone_headers.cmake)
find_lone_headers(${PROJECT_SOURCE_DIR} lone_headers)
file(WRITE ${lone_headers_list} "${lone_headers}")
set(lone_sources)
foreach(header ${lone_headers})
  string(REGEX REPLACE "\\.hpp$" ".cpp" source lone_headers/${header})
  file(CONFIGURE OUTPUT ${source} CONTENT "#include \"${header}\"\n")
  list(APPEND lone_sources ${CMAKE_CURRENT_BINARY_DIR}/${source})
endforeach()
add_library(lone_headers OBJECT EXCLUDE_FROM_ALL ${lone_sources})
set_target_properties(lone_headers PROPERTIES UNITY_BUILD OFF)
target_link_libraries(lone_headers PRIVATE caps::runtime caps::plugin)
target_compile_options(lone_headers PRIVATE -O0)
add_test(NAME checks.lone_headers COMMAND
  ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR} -D BUILD=${PROJECT_BINARY_DIR}
  -D LIST=${lone_headers_list}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/check_lone_headers.cmake)

set_tests_properties(checks.layers checks.layer_violations checks.public_headers
  PROPERTIES TIMEOUT 300 LABELS checks)
# The test builds with two jobs.
set_tests_properties(checks.lone_headers PROPERTIES
  PROCESSORS 2 LABELS checks
  SKIP_REGULAR_EXPRESSION "skipped: takes")
caps_test_timeout(checks.lone_headers 600)

# The program runs on jemalloc, which sees the built-in options.
if(NOT CAPS_SANITIZE)
  add_test(NAME checks.allocator COMMAND caps_runtime_program --version)
  set_tests_properties(checks.allocator PROPERTIES
    ENVIRONMENT MALLOC_CONF=confirm_conf:true
    PASS_REGULAR_EXPRESSION
    "Set conf value: dirty_decay_ms:-1.*Set conf value: lg_extent_max_active_fit:64")
  # It must not call the loader; see install_jemalloc in cmake/conda.sh.
  add_test(NAME checks.allocator_tls COMMAND ${CMAKE_NM} --dynamic $<TARGET_FILE:caps::jemalloc>)
  set_tests_properties(checks.allocator_tls PROPERTIES FAIL_REGULAR_EXPRESSION __tls_get_addr)
endif()
