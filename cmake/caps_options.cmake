# Compiler settings shared by every target of this project: the INTERFACE target
# caps_options carries them, so third-party targets never see them.
add_library(caps_options INTERFACE)
target_compile_features(caps_options INTERFACE cxx_std_23)
set(CMAKE_CXX_EXTENSIONS OFF)
# The project has no C++ modules, and scanning for them would disable unity builds.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
target_include_directories(caps_options INTERFACE "${PROJECT_SOURCE_DIR}")

# Keeps LibTorch's headers from declaring all of its operators.
target_compile_definitions(caps_options INTERFACE AT_PER_OPERATOR_HEADERS)
# Without optimization, libstdc++ checks its preconditions. CAF 0.17.6 violates
# one: to spawn a function without arguments, it dereferences a null pointer to
# an empty tuple.
target_compile_definitions(caps_options INTERFACE _GLIBCXX_NO_ASSERTIONS)

# Floating-point contraction is off because it would make results depend on the
# instruction set.
target_compile_options(caps_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wundef -Werror=switch
  -ffp-contract=off)
# Lets GCC inline functions with external linkage in position-independent code.
target_compile_options(caps_options INTERFACE -fno-semantic-interposition)
# GCC's garbage collector takes a tenth of the build time by default. For large
# units, it waits until the heap has 2.2 GB, which keeps a compiler within the
# 3 GB that bootstrap allows it.
set(caps_gcc_heap --param=ggc-min-heapsize=524288)
if(CAPS_LARGE_UNITS)
  set(caps_gcc_heap --param=ggc-min-heapsize=1700000 --param=ggc-min-expand=30)
endif()
target_compile_options(caps_options INTERFACE "$<$<CXX_COMPILER_ID:GNU>:${caps_gcc_heap}>")
# A plain `ninja` would start a compiler per core, whatever the memory.
cmake_host_system_information(RESULT caps_memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR caps_compilers "${caps_memory_mib} / 3000")
if(caps_compilers EQUAL 0)
  set(caps_compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS caps_compilers=${caps_compilers})
set(CMAKE_JOB_POOL_COMPILE caps_compilers)
if(CAPS_WERROR)
  target_compile_options(caps_options INTERFACE -Werror -Wno-error=deprecated-declarations)
endif()

if(CAPS_SANITIZE)
  # CAF 0.17.6 binds null references in its headers, hence no null and vptr.
  target_compile_options(caps_options INTERFACE
    -fsanitize=${CAPS_SANITIZE} -fno-sanitize=null,vptr -fno-omit-frame-pointer
    # GCC reports false positives in std::regex under sanitizers.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
    # Clang reports each loop that it cannot vectorize because of the checks.
    $<$<CXX_COMPILER_ID:Clang>:-Wno-pass-failed>)
  target_link_options(caps_options INTERFACE -fsanitize=${CAPS_SANITIZE})
  # GCC's "undefined" leaves out conversions of floats that no integer can hold.
  if(CAPS_SANITIZE MATCHES "undefined")
    target_compile_options(caps_options INTERFACE -fsanitize=float-cast-overflow)
    # Relocating UBSan's source locations would add a second to every start.
    target_link_options(caps_options INTERFACE
      $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
  # ThreadSanitizer does not support the fences of Boost.Asio, which only
  # lock-free callers need.
  if(CAPS_SANITIZE STREQUAL "thread")
    target_compile_definitions(caps_options INTERFACE
      BOOST_ASIO_DISABLE_FENCED_BLOCK)
  endif()
endif()

if(CAPS_FUZZ)
  target_compile_options(caps_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

# caps_optimize(target flag): the target's optimization level in release builds.
# Training time is spent in models/ and LibTorch; higher levels elsewhere mostly
# cost build time. Sanitizer builds use it too, but at most -O1.
function(caps_optimize target flag)
  if(CAPS_SANITIZE)
    string(REGEX REPLACE "-O[23]" -O1 flag ${flag})
    target_compile_options(${target} PRIVATE ${flag})
  else()
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:${flag}>)
  endif()
endfunction()

# caps_precompile(target flag): precompiles the slowest common headers. GCC needs
# matching options, so the targets of one optimization level share the result.
# -O0 is the level of the tests.
function(caps_precompile target flag)
  set(shared caps_precompiled${flag})
  if(NOT TARGET ${shared})
    set(source ${CMAKE_CURRENT_BINARY_DIR}/precompiled${flag}.cpp)
    file(CONFIGURE OUTPUT ${source} CONTENT "")
    # CMake requires a source. This keeps it from loading the header.
    set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS -fpreprocessed)
    add_library(${shared} OBJECT EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${shared} PRIVATE caps_options caps::torch CAF::core fmt::fmt
      nlohmann_json::nlohmann_json)
    caps_optimize(${shared} ${flag})
    target_precompile_headers(${shared} PRIVATE <ATen/core/Tensor.h>
      <caf/actor_system.hpp> <caf/send.hpp> <caf/typed_actor.hpp> <filesystem> <fmt/format.h>
      <fmt/ranges.h> <fstream> <nlohmann/json.hpp> <ranges>)
    if(flag STREQUAL -O0)
      target_link_libraries(${shared} PRIVATE Catch2::Catch2)
      target_precompile_headers(${shared} PRIVATE ${PROJECT_SOURCE_DIR}/tests/support/catch.hpp)
    endif()
  endif()
  # Executables would otherwise be compiled with -fPIE.
  target_compile_options(${target} PRIVATE -fPIC)
  target_precompile_headers(${target} REUSE_FROM ${shared})
endfunction()

# caps_library(name [OBJECT] OPTIMIZE flag [PRECOMPILE] LINK ...): the static or
# object library caps::name.
function(caps_library name)
  cmake_parse_arguments(ARG "OBJECT;PRECOMPILE" "OPTIMIZE" "LINK" ${ARGN})
  if(ARG_OBJECT)
    add_library(caps_${name} OBJECT)
  else()
    add_library(caps_${name} STATIC)
  endif()
  add_library(caps::${name} ALIAS caps_${name})
  target_link_libraries(caps_${name} PUBLIC caps_options ${ARG_LINK})
  set_target_properties(caps_${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  caps_optimize(caps_${name} ${ARG_OPTIMIZE})
  if(ARG_PRECOMPILE)
    caps_precompile(caps_${name} ${ARG_OPTIMIZE})
  endif()
endfunction()

# caps_sources(library GROUP name source...): adds sources that a unity build
# compiles as one unit, so that an edit recompiles only its group.
#
# Each unit spends about half a minute on templates that the others instantiate
# too. With CAPS_LARGE_UNITS, the whole library is therefore one unit.
function(caps_sources library)
  cmake_parse_arguments(ARG "" "GROUP" "" ${ARGN})
  if(CAPS_LARGE_UNITS)
    set(ARG_GROUP ${library})
  endif()
  target_sources(caps_${library} PRIVATE ${ARG_UNPARSED_ARGUMENTS})
  set_source_files_properties(${ARG_UNPARSED_ARGUMENTS} TARGET_DIRECTORY caps_${library}
    PROPERTIES UNITY_GROUP ${ARG_GROUP})
endfunction()
