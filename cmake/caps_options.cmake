# Compiler settings shared by every target of this project: the INTERFACE target
# caps_options carries them, so third-party targets never see them.
add_library(caps_options INTERFACE)
target_compile_features(caps_options INTERFACE cxx_std_20)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
target_include_directories(caps_options INTERFACE "${PROJECT_SOURCE_DIR}")

# Keeps LibTorch's headers from declaring all of its operators.
target_compile_definitions(caps_options INTERFACE AT_PER_OPERATOR_HEADERS)

# Floating-point contraction is off because it would make results depend on the
# instruction set.
target_compile_options(caps_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wundef -Werror=switch
  -ffp-contract=off
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>) # false positives in std::string
# Lets GCC inline functions with external linkage in position-independent code.
target_compile_options(caps_options INTERFACE -fno-semantic-interposition)
# GCC's garbage collector otherwise takes a tenth of the build time.
target_compile_options(caps_options INTERFACE
  $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)
if(CAPS_WERROR)
  target_compile_options(caps_options INTERFACE -Werror -Wno-error=deprecated-declarations)
endif()

if(CAPS_SANITIZE)
  # CAF 0.17.6 binds null references in its headers, hence no null and vptr.
  target_compile_options(caps_options INTERFACE
    -fsanitize=${CAPS_SANITIZE} -fno-sanitize=null,vptr -fno-omit-frame-pointer
    # GCC 12 reports false positives in std::regex under sanitizers.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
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

find_program(CAPS_CCACHE ccache)
if(CAPS_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Without these settings, ccache skips files that use a precompiled header.
  set(CMAKE_CXX_COMPILER_LAUNCHER
    env CCACHE_SLOPPINESS=pch_defines,time_macros "${CAPS_CCACHE}")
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
function(caps_precompile target flag)
  # Clang must see another header first; see caps_torch.cmake.
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    return()
  endif()
  set(shared caps_precompiled${flag})
  if(NOT TARGET ${shared})
    set(source ${PROJECT_BINARY_DIR}/precompiled.cpp)
    file(CONFIGURE OUTPUT ${source} CONTENT "")
    add_library(${shared} OBJECT EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${shared} PRIVATE caps_options caps::torch fmt::fmt
      nlohmann_json::nlohmann_json)
    caps_optimize(${shared} ${flag})
    target_precompile_headers(${shared} PRIVATE <ATen/core/Tensor.h>
      <filesystem> <fmt/format.h> <fmt/ranges.h> <nlohmann/json.hpp>)
  endif()
  # Executables would otherwise be compiled with -fPIE.
  target_compile_options(${target} PRIVATE -fPIC)
  target_precompile_headers(${target} REUSE_FROM ${shared})
endfunction()

# caps_library(name OPTIMIZE flag [PRECOMPILE] LINK ...): the static library
# caps::name.
function(caps_library name)
  cmake_parse_arguments(ARG "PRECOMPILE" "OPTIMIZE" "LINK" ${ARGN})
  add_library(caps_${name} STATIC)
  add_library(caps::${name} ALIAS caps_${name})
  target_link_libraries(caps_${name} PUBLIC caps_options ${ARG_LINK})
  set_target_properties(caps_${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  caps_optimize(caps_${name} ${ARG_OPTIMIZE})
  if(ARG_PRECOMPILE)
    caps_precompile(caps_${name} ${ARG_OPTIMIZE})
  endif()
endfunction()

# caps_sources(library GROUP name source...): adds sources that a unity build
# compiles as one unit. Adding a file leaves the other groups cached. Each unit
# spends about ten seconds on common headers, so avoid small groups.
function(caps_sources library)
  cmake_parse_arguments(ARG "" "GROUP" "" ${ARGN})
  target_sources(caps_${library} PRIVATE ${ARG_UNPARSED_ARGUMENTS})
  set_source_files_properties(${ARG_UNPARSED_ARGUMENTS} PROPERTIES
    UNITY_GROUP ${ARG_GROUP})
endfunction()
