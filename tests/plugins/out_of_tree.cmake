# Installs to an empty directory, then builds and runs the C++ projects of
# `new protocol` against it. guides.plug_in does so for the tutorial's example.
cmake_minimum_required(VERSION 4.4)

set(prefix ${SCRATCH}/installed)
set(folder ${SCRATCH})
set(caps_runtime ${prefix}/bin/caps_runtime)

# Runs a command in `folder` and stores its output in `out`.
function(run out)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${folder}
    OUTPUT_VARIABLE text ERROR_VARIABLE problem RESULT_VARIABLE code)
  if(NOT code EQUAL 0)
    message(FATAL_ERROR "${ARGN}: exited with ${code}\n${text}\n${problem}")
  endif()
  set(${out} "${text}" PARENT_SCOPE)
endfunction()

function(expect text pattern)
  if(NOT text MATCHES "${pattern}")
    message(FATAL_ERROR "expected ${pattern} in\n${text}")
  endif()
endfunction()

function(expect_same_file a b)
  file(SHA256 ${folder}/${a} first)
  file(SHA256 ${folder}/${b} second)
  if(NOT first STREQUAL second)
    message(FATAL_ERROR "${a} and ${b} differ")
  endif()
endfunction()

file(REMOVE_RECURSE ${SCRATCH})
file(MAKE_DIRECTORY ${SCRATCH})
if(SANITIZE)
  set(flags -DCMAKE_CXX_FLAGS=-fsanitize=${SANITIZE}\ -fno-sanitize=null,vptr)
endif()
run(out ${CMAKE_COMMAND} --install ${BUILD} --prefix ${prefix})

# `examples` copies nested directories, but not the bytecode that pip adds.
file(WRITE ${prefix}/share/caps/scenarios/examples/__pycache__/task.pyc "")
run(out ${caps_runtime} examples --out copied)
expect_same_file(copied/examples/README.md installed/share/caps/scenarios/examples/README.md)
if(EXISTS ${folder}/copied/examples/__pycache__)
  message(FATAL_ERROR "examples has copied __pycache__")
endif()

# Creates and builds a project, and changes `folder` to it.
macro(new_project name)
  set(folder ${SCRATCH}/${name})
  file(MAKE_DIRECTORY ${folder})
  run(out ${caps_runtime} new protocol ${name} --out . ${ARGN})
  run(out ${CMAKE_COMMAND} -B build -G ${GENERATOR} -DCMAKE_PREFIX_PATH=${prefix}
    -DCMAKE_CXX_COMPILER=${COMPILER} -DCMAKE_BUILD_TYPE=${BUILD_TYPE} ${flags})
  run(out ${CMAKE_COMMAND} --build build)
  run(out ${caps_runtime} test-protocol build/${name}.so --protocol ${name} --out kit)
  expect("${out}" "\n0 of 18 checks failed")
endmacro()

if(DEFINED ENV{CAPS_LONG_TESTS})
  new_project(my_fedavg --federated)
  foreach(name scenario baseline)
    run(out ${caps_runtime} --scenario ${name}.toml --out ${name} --json)
    string(JSON ${name}_loss GET "${out}" nodes 8 test_loss)
  endforeach()
  if(NOT scenario_loss GREATER 0 OR NOT scenario_loss STREQUAL baseline_loss)
    message(FATAL_ERROR "test loss ${scenario_loss}, but ${baseline_loss} with fedavg")
  endif()
endif()

new_project(my_sgd)
run(out ${caps_runtime} list protocols my_sgd --plugin build/my_sgd.so)
expect("${out}" "^my_sgd\n    a new peer-to-peer protocol\n    gamma = 1")

# The plugin loads from the scenario, from the resolved scenario in another
# directory, and in node processes.
run(out ${caps_runtime} --scenario scenario.toml --out first --threads 1)
expect("${out}" "my_sgd: 8 nodes \\(ring\\), my_sgd")
run(out ${caps_runtime} --scenario first/scenario.toml --out second --threads 2)
foreach(node RANGE 7)
  expect_same_file(first/${node}.safetensors second/${node}.safetensors)
endforeach()
# The installation has its own copy of the Python package, with the templates.
run(out ${caps_runtime} report first --trust)
expect("${out}" "first/report.html: 1 run")
run(out ${caps_runtime} --scenario scenario.toml --out processes --processes 2
  --set training.epochs=1)
expect("${out}" "2 processes")
run(out ${caps_runtime} check scenario.toml --trust --processes 2)
if(out MATCHES "membership.elastic: defaults to false")
  message(FATAL_ERROR "a peer_algorithm supports elastic membership:\n${out}")
endif()
file(REMOVE_RECURSE ${SCRATCH})
