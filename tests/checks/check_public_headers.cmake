# Checks that each built-in protocol of the source tree at ROOT includes only its
# own and installed headers, as a plugin must. plugins.built_ins compiles them so.
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/../../cmake/caps_plugin_headers.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/built_in_protocols.cmake)

caps_plugin_headers(${ROOT} installed)
find_protocol_sources(${ROOT} sources)
foreach(source IN LISTS sources)
  find_own_headers(${ROOT} ${source} own)
  foreach(file ${source} ${own})
    file(STRINGS ${ROOT}/${file} included REGEX "^#include \"")
    list(TRANSFORM included REPLACE "^#include \"([^\"]+)\".*" "\\1")
    list(REMOVE_ITEM included ${installed} ${own})
    foreach(header IN LISTS included)
      message(SEND_ERROR "${file} includes ${header}, which is not installed: move it "
        "to actors/protocols/presets, or list it in cmake/caps_plugin_headers.cmake")
    endforeach()
  endforeach()
endforeach()
