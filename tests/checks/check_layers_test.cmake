# Runs CHECK on a valid tree in SCRATCH, which must pass, and then with one
# violation at a time, each of which must fail.
cmake_minimum_required(VERSION 4.4)

function(run_check expected what)
  execute_process(COMMAND ${CMAKE_COMMAND} -D ROOT=${SCRATCH} -P ${CHECK}
    RESULT_VARIABLE result OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT result EQUAL expected)
    message(SEND_ERROR "the check exits with ${result} on ${what}:\n${output}")
  endif()
endfunction()

function(expect_violation file content)
  file(WRITE ${SCRATCH}/${file} "${content}\n")
  run_check(1 "${file}: ${content}")
  file(REMOVE ${SCRATCH}/${file})
endfunction()

file(REMOVE_RECURSE ${SCRATCH})
file(WRITE ${SCRATCH}/messages/types.hpp "#include <caf/actor.hpp>\n")
file(WRITE ${SCRATCH}/models/nets/net.hpp "#include <ATen/core/Tensor.h>\n")
file(WRITE ${SCRATCH}/actors/node/node.hpp
  "#include \"messages/types.hpp\"\n#include \"models/nets/net.hpp\"\n")
file(WRITE ${SCRATCH}/actors/node/node.cpp
  "#include \"actors/node/node.hpp\"\n#include <caf/send.hpp>\n")
file(WRITE ${SCRATCH}/runtime/engine/execution/run.hpp
  "#include \"actors/node/node.hpp\"\nauto now = steady_clock::now();\n")
file(WRITE ${SCRATCH}/actors/membership/view.hpp "#include \"actors/node/node.hpp\"\n")
file(WRITE ${SCRATCH}/runtime/engine/planning/plan.hpp
  "#include \"models/nets/net.hpp\"\nprotocol.servers()\n")
file(WRITE ${SCRATCH}/runtime/engine/planning/label.cpp
  "location(\"protocol.servers\"), changes(\"protocol.name\")\n")
set(package runtime/python/caps_runtime)
file(WRITE ${SCRATCH}/runtime/os/name.cpp "#include <sys/prctl.h>\n")
file(WRITE ${SCRATCH}/${package}/_executor/linux.py "os.stat('/proc/self/cwd')\n")
run_check(0 "a valid tree")

expect_violation(models/nets/up.cpp "#include \"messages/types.hpp\"")
expect_violation(messages/base/up.cpp "#include \"models/nets/net.hpp\"")
expect_violation(messages/base/up.cpp "#include \"messages/types.hpp\"")
expect_violation(messages/base/actor.hpp "#include <caf/actor.hpp>")
expect_violation(messages/up.hpp "#include \"models/nets/net.hpp\"")
expect_violation(actors/node/deep/up.hpp "#  include \"runtime/engine/execution/run.hpp\"")
expect_violation(actors/node/relative.cpp "#include \"node.hpp\"")
expect_violation(runtime/run/tests.cpp "#include \"tests/support/catch.hpp\"")
expect_violation(messages/tensor.hpp "#include <ATen/core/Tensor.h>")
expect_violation(messages/base/tensor.hpp "#include <ATen/core/Tensor.h>")
expect_violation(models/nets/actor.hpp "#include <caf/actor.hpp>")
expect_violation(runtime/run/slow.cpp "#include <torch/torch.h>")
expect_violation(models/nets/slow.cpp "#include <ATen/ATen.h>")
expect_violation(models/nets/net.cpp
  "#include <vector>\n#include \"models/nets/net.hpp\"")
expect_violation(actors/node/wait.cpp "std::this_thread::sleep_for(delay)\;")
expect_violation(messages/base/random.cpp "std::random_device device\;")
expect_violation(actors/loose.cpp "#include \"messages/types.hpp\"")
expect_violation(actors/unlisted/new.cpp "#include \"messages/types.hpp\"")
expect_violation(actors/links/up.hpp "#include \"actors/node/node.hpp\"")
expect_violation(actors/protocols/bypass.cpp
  "#include \"actors/evaluation/evaluator.hpp\"")
expect_violation(runtime/recording/store/up.cpp
  "#include \"runtime/cli/options.hpp\"")
expect_violation(runtime/recording/format/up.cpp
  "#include \"runtime/recording/store/integrity.hpp\"")
expect_violation(runtime/engine/planning/up.cpp
  "#include \"runtime/engine/snapshots/run_archive.hpp\"")
expect_violation(runtime/engine/snapshots/up.cpp
  "#include \"runtime/engine/execution/run.hpp\"")
expect_violation(runtime/engine/planning/indirect.hpp
  "#include \"actors/membership/view.hpp\"")
expect_violation(runtime/recording/replay/kind.cpp "protocol->program()")
expect_violation(runtime/reporting/report/kind.cpp "factory()->servers().rounds")
expect_violation(runtime/run/kind.cpp "protocol.forms_ring()")
expect_violation(runtime/experiments/chaos/kind.cpp
  "dynamic_cast<const program_factory*>(protocol)")
foreach(lookup
    "locations.changes(\"protocol.slow_lr\")"
    "locations.is_set(\n  \"protocol.collective\")"
    "locations.changed_in(\"protocol\")"
    "key == \"protocol.outer\""
    "reject_settings(settings, {\"protocol.ratio\"}, reason)"
    "value_of(scenario, \"protocol\", \"outer_lr\", 1.0)"
    "resolved[\"protocol\"][\"compressor\"]"
    "protocol.fixed_options().contains(\"fragments\")"
    "scenario.protocol.name() == \"diloco\""
    "built_in_protocols().names()")
  expect_violation(runtime/engine/planning/lookup.cpp "${lookup}")
endforeach()
expect_violation(runtime/reporting/report/lookup.cpp "run.protocol != \"dsgd\"")
expect_violation(runtime/cli/name.cpp "#include <sys/prctl.h>")
expect_violation(runtime/cli/files.cpp "::close_range(3, last, 0)")
expect_violation(models/nets/limit.cpp "read(\"/sys/fs/cgroup\")")
expect_violation(${package}/runs.py "os.stat('/proc/self/cwd')")
expect_violation(${package}/_executor/data/datasets.py "os.sched_getaffinity(0)")
run_check(0 "the valid tree after removing all violations")
