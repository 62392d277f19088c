# Checks the architecture rules on the source tree at ROOT:
#
# - A layer includes only itself and the layers below it, and a module only the
#   modules that precede it in modules.cmake.
# - Protocols reach other actors only through actors/node.
# - Planning does not include the node actor, even indirectly.
# - Code above the engine reads `run_facts` instead of asking the protocol for
#   the kind of a run.
# - Code above the scenario reader looks up no protocol and no option of a
#   protocol by name. It reads the protocol's declarations.
# - messages/ does not use LibTorch. messages/base and models/ do not use CAF, so
#   they include nothing else of messages/.
# - LibTorch's umbrella headers, which are slow to parse, are not included.
# - A source file includes its own header first, so that header is known to be
#   self-contained.
# - Code below runtime/ does not sleep, read the wall clock or draw random
#   numbers that do not derive from the scenario's seed.
# - Only runtime/os and _executor/linux.py use interfaces that only Linux has.
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/modules.cmake)

set(layers_messages messages)
set(layers_models messages models)
set(layers_actors messages models actors)
set(layers_runtime messages models actors runtime)

string(CONCAT nondeterministic
  "sleep_for|sleep_until|usleep|system_clock|steady_clock|"
  "high_resolution_clock|gettimeofday|clock_gettime|std::time\\(|"
  "random_device|std::rand\\(|srand\\(|mt19937|manual_seed\\(")

string(JOIN "|" linux_only
  "[\"']/(proc|sys|dev/shm)[\"'/]"
  "<linux/" "<sys/(auxv|mount|random|sendfile|syscall|sysinfo|vfs)" "<malloc\\.h"
  "[^a-z_](close_range|closefrom|fallocate|getrandom|gettid|mremap)[^a-z_]"
  "[^a-z_](prctl|prlimit|renameat2|setns|setpriv|statx|syncfs|syscall|unshare)[^a-z_]"
  "epoll|eventfd|inotify|memfd|pidfd|signalfd|timerfd" "sched_[gs]et" "_np\\("
  "CLOCK_BOOTTIME|F_SEAL|F_SETSIG|MADV_|POLLRDHUP|SO_PEERCRED|TCP_INFO"
  "[^A-Z]O_(PATH|TMPFILE)")

function(check_portability file)
  file(STRINGS ${ROOT}/${file} uses REGEX "${linux_only}")
  if(uses AND NOT file MATCHES "^runtime/os/|/_executor/linux\\.py$")
    message(SEND_ERROR "${file} has '${uses}', which needs Linux: move it to "
      "runtime/os or _executor/linux.py")
  endif()
endfunction()

string(JOIN "|" protocol_queries
  "(\\.|->)(program|servers|forms_ring|ring|local_steps)\\(\\)"
  "_cast<[a-z ]*program_factory")

function(check_run_facts file)
  if(NOT file MATCHES "^runtime/(recording|cluster|reporting|run|experiments|cli)/")
    return()
  endif()
  file(STRINGS ${ROOT}/${file} queries REGEX "${protocol_queries}")
  if(queries)
    message(SEND_ERROR "${file} has '${queries}': read run_plan::facts instead")
  endif()
endfunction()

# A key of [protocol] may still label a message, as in `location("protocol.x")`.
# The keys `name` and `python` select the protocol, and are no options of it.
set(space "[ \n]*")
string(JOIN "|" lookups_by_name
  "(changes|is_set|changed_in|starts_with|contains|[a-z_]*ineffective)\\(${space}\"protocol\\.[a-z]"
  "changed_in\\(${space}\"protocol\"" "[=!]=${space}\"protocol\\.[a-z]"
  "reject_settings\\([^\")]*\"protocol\\.[a-z]"
  "[(,]${space}\"protocol\",${space}\"[a-z_]+\"[,)]"
  "\"protocol\"[])][[]" "fixed_options\\(\\)${space}[[.]"
  "protocol(\\.name\\(\\))?${space}[=!]=${space}\"" "built_in_protocols\\(\\)")

function(check_lookups file)
  if(NOT file MATCHES "^runtime/(engine|recording|cluster|reporting|run|experiments|cli)/"
     OR file MATCHES "/built_in_components\\.cpp$")
    return()
  endif()
  file(READ ${ROOT}/${file} code)
  string(REGEX REPLACE "\"protocol(\\.|\", \"|\"]\\[\")(name|python)\"" "" code "${code}")
  if(code MATCHES "${lookups_by_name}")
    message(SEND_ERROR "${file} has '${CMAKE_MATCH_0}': read a declaration of "
      "protocol_factory or protocol_parts instead")
  endif()
endfunction()

# Sets `out` to the position of the file's module in its layer, or to -1.
function(module_rank layer file out)
  set(rank -1)
  foreach(module IN LISTS modules_${layer})
    if(file MATCHES "^${layer}/${module}/")
      list(FIND modules_${layer} ${module} rank)
      break()
    endif()
  endforeach()
  set(${out} ${rank} PARENT_SCOPE)
endfunction()

function(check_project_include layer file rank header)
  string(REGEX REPLACE "/.*" "" header_layer ${header})
  module_rank(${layer} ${header} header_rank)
  if(NOT header_layer IN_LIST layers_${layer})
    message(SEND_ERROR "${file} includes ${header}: ${layer}/ may include only "
      "${layers_${layer}}, by their path from the root")
  elseif(file MATCHES "^(messages/base|models)/"
         AND header MATCHES "^messages/[^/]+$")
    message(SEND_ERROR "${file} includes ${header}: use only messages/base")
  elseif(header_rank GREATER rank)
    message(SEND_ERROR "${file} includes ${header} from a higher module")
  elseif(file MATCHES "^actors/protocols/" AND header_layer STREQUAL "actors"
         AND NOT header MATCHES "^actors/(node|protocols)/")
    message(SEND_ERROR "${file} includes ${header}: use the node context")
  endif()
endfunction()

function(check_library_include file header)
  if(header MATCHES "^(torch/(torch|all|extension)|ATen/ATen)\\.h$"
     OR (file MATCHES "^messages/"
         AND header MATCHES "^(torch|ATen|c10|caffe2)/")
     OR (file MATCHES "^(messages/base|models)/" AND header MATCHES "^caf/"))
    message(SEND_ERROR "${file} must not include <${header}>")
  endif()
endfunction()

function(check_file layer file)
  module_rank(${layer} ${file} rank)
  if(modules_${layer} AND rank EQUAL -1)
    message(SEND_ERROR "${file} is in none of the modules of modules.cmake")
  endif()
  file(STRINGS ${ROOT}/${file} includes REGEX "^[ \t]*#[ \t]*include")
  foreach(line IN LISTS includes)
    if(line MATCHES "\"([^\"]+)\"")
      check_project_include(${layer} ${file} ${rank} ${CMAKE_MATCH_1})
    elseif(line MATCHES "<([^>]+)>")
      check_library_include(${file} ${CMAKE_MATCH_1})
    endif()
  endforeach()
  string(REGEX REPLACE "\\.[a-z]+$" ".hpp" own_header ${file})
  if(NOT file STREQUAL own_header AND EXISTS ${ROOT}/${own_header}
     AND NOT includes MATCHES "^#include \"${own_header}\"")
    message(SEND_ERROR "${file} does not include ${own_header} first")
  endif()
  file(STRINGS ${ROOT}/${file} calls REGEX "${nondeterministic}")
  if(calls AND NOT layer STREQUAL "runtime")
    message(SEND_ERROR "${file} has '${calls}': take time and randomness from "
      "the node context")
  endif()
endfunction()

# Follows the includes of the files in ARGN, which must not lead to `header`.
function(check_unreachable header reason)
  set(pending ${ARGN})
  while(pending)
    list(POP_FRONT pending file)
    if(seen_${file} OR NOT EXISTS ${ROOT}/${file})
      continue()
    endif()
    set(seen_${file} TRUE)
    file(STRINGS ${ROOT}/${file} includes REGEX "^[ \t]*#[ \t]*include \"")
    list(TRANSFORM includes REPLACE "^[^\"]*\"([^\"]+)\".*" "\\1")
    if(header IN_LIST includes)
      message(SEND_ERROR "${file} includes ${header}: ${reason}")
    endif()
    list(APPEND pending ${includes})
  endwhile()
endfunction()

file(GLOB files RELATIVE ${ROOT} ${ROOT}/runtime/engine/planning/*pp)
check_unreachable(actors/node/node.hpp
  "planning must not depend on it, so use node_config.hpp" ${files})

foreach(layer messages models actors runtime)
  file(GLOB_RECURSE files RELATIVE ${ROOT}
    ${ROOT}/${layer}/*.hpp ${ROOT}/${layer}/*.cpp ${ROOT}/${layer}/*.cu)
  foreach(file IN LISTS files)
    check_file(${layer} ${file})
    check_run_facts(${file})
    check_lookups(${file})
    check_portability(${file})
  endforeach()
endforeach()

file(GLOB_RECURSE files RELATIVE ${ROOT} ${ROOT}/runtime/python/caps_runtime/*.py)
foreach(file IN LISTS files)
  check_portability(${file})
endforeach()
