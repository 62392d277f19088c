# Installs the build at BUILD, and compiles a copy of each built-in protocol of the
# source tree at ROOT against that installation.
cmake_minimum_required(VERSION 4.4)
project(built_ins LANGUAGES CXX)

include(${ROOT}/tests/checks/built_in_protocols.cmake)

set(prefix ${PROJECT_BINARY_DIR}/installed)
file(REMOVE_RECURSE ${prefix} ${PROJECT_BINARY_DIR}/copies)
execute_process(COMMAND ${CMAKE_COMMAND} --install ${BUILD} --prefix ${prefix}
  OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
list(PREPEND CMAKE_PREFIX_PATH ${prefix})
find_package(caps REQUIRED)

find_protocol_sources(${ROOT} sources)
foreach(source IN LISTS sources)
  cmake_path(GET source STEM name)
  set(copy ${PROJECT_BINARY_DIR}/copies/${name})
  find_own_headers(${ROOT} ${source} own)
  foreach(file ${source} ${own})
    configure_file(${ROOT}/${file} ${copy}/${file} COPYONLY)
  endforeach()
  caps_add_plugin(${name} ${copy}/${source})
  target_include_directories(${name} PRIVATE ${copy})
endforeach()
