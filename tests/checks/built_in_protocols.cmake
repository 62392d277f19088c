# The files of the built-in protocols, relative to the source tree `root`.

# Sets `result` to their sources.
function(find_protocol_sources root result)
  file(GLOB_RECURSE sources RELATIVE ${root} ${root}/actors/protocols/*.cpp)
  list(FILTER sources EXCLUDE REGEX "^actors/protocols/(core/|groups/|presets/|[^/]+$)")
  if(NOT sources)
    message(FATAL_ERROR "${root} has no built-in protocols")
  endif()
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# Sets `result` to the own headers of NAME.cpp: NAME.hpp and NAME_*.hpp.
function(find_own_headers root source result)
  cmake_path(REMOVE_EXTENSION source OUTPUT_VARIABLE name)
  file(GLOB headers RELATIVE ${root} ${root}/${name}.hpp ${root}/${name}_*.hpp)
  set(${result} ${headers} PARENT_SCOPE)
endfunction()
