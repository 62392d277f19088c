# The headers that an installation provides for plugins. They are found when
# installing, so the list cannot go stale.

# caps_plugin_headers(root result)
#
# Sets `result` to the public headers and all headers of this project that they
# include, relative to the source tree `root`.
function(caps_plugin_headers root result)
  file(GLOB_RECURSE pending RELATIVE "${root}"
    "${root}/runtime/scenario/plugin/plugin.hpp"
    "${root}/actors/protocols/core/*.hpp"
    "${root}/actors/protocols/groups/*.hpp"
    "${root}/actors/protocols/presets/*.hpp")
  list(APPEND pending
    # Arithmetic on parameter vectors, and its cost.
    models/kernels/linear_sum.hpp
    models/optim/optimizer_size.hpp
    models/optim/update.hpp
    models/tensor/memory_traffic.hpp
    # Published update rules.
    models/rules/averaging.hpp
    models/rules/c_admm.hpp
    models/rules/choco.hpp
    models/rules/d_squared.hpp
    models/rules/delay_compensation.hpp
    models/rules/elastic.hpp
    models/rules/gossip.hpp
    models/rules/gradient_tracking.hpp
    models/rules/isvr.hpp
    models/rules/pdmm_sgd.hpp
    models/rules/push_sum.hpp
    # The parts of a compressor.
    models/compression/error_feedback.hpp
    models/compression/packed_indices.hpp
    models/compression/packed_ranges.hpp
    models/compression/selection.hpp
    models/compression/stream_size.hpp)
  set(found)
  while(pending)
    list(POP_FRONT pending header)
    list(FIND found "${header}" index)
    if(index EQUAL -1)
      list(APPEND found "${header}")
      file(STRINGS "${root}/${header}" included REGEX "^#include \"")
      list(TRANSFORM included REPLACE "^#include \"([^\"]+)\".*" "\\1")
      list(APPEND pending ${included})
    endif()
  endwhile()
  list(SORT found)
  set(${result} "${found}" PARENT_SCOPE)
endfunction()

# caps_install_plugin_headers(root destination)
#
# For an install script. A relative `destination` is below the install prefix.
function(caps_install_plugin_headers root destination)
  cmake_path(ABSOLUTE_PATH destination BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
  caps_plugin_headers("${root}" headers)
  foreach(header IN LISTS headers)
    cmake_path(GET header PARENT_PATH folder)
    file(INSTALL "${root}/${header}" DESTINATION "${destination}/${folder}")
  endforeach()
  set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE)
endfunction()
