# Third-party libraries, all through imported targets, so that their headers
# are SYSTEM. bootstrap lists their Debian packages, and environment.yml their
# conda-forge packages.

# CAPS_CONDA_PREFIX is the conda environment that provides the compiler, if any.
# That compiler has its own glibc, so the system's libraries must not be found.
get_filename_component(CAPS_CONDA_PREFIX "${CMAKE_CXX_COMPILER}/../.." ABSOLUTE)
if(EXISTS "${CAPS_CONDA_PREFIX}/conda-meta")
  execute_process(COMMAND "${CMAKE_CXX_COMPILER}" -print-sysroot
    OUTPUT_VARIABLE caps_sysroot OUTPUT_STRIP_TRAILING_WHITESPACE)
  list(APPEND CMAKE_FIND_ROOT_PATH "${CAPS_CONDA_PREFIX}" "${caps_sysroot}")
  list(PREPEND CMAKE_PREFIX_PATH "${CAPS_CONDA_PREFIX}")
  foreach(kind INCLUDE LIBRARY PACKAGE)
    set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
  endforeach()
  # RPATH, unlike RUNPATH, has priority over the LD_LIBRARY_PATH of a cluster's
  # modules.
  add_link_options(LINKER:--disable-new-dtags)
  set(caps_python_prefix "${CAPS_CONDA_PREFIX}")
else()
  set(CAPS_CONDA_PREFIX "")
  # Beside Debian's libraries, bootstrap's environment provides only Python. Its
  # LibTorch and Protobuf must not be found, even if it is on PATH.
  set(caps_python_prefix "${PROJECT_SOURCE_DIR}/build/conda")
  list(APPEND CMAKE_IGNORE_PREFIX_PATH "${caps_python_prefix}")
  list(APPEND CMAKE_IGNORE_PATH "${caps_python_prefix}/bin")
endif()
# The program finds its default interpreter through this link.
file(CREATE_LINK "${caps_python_prefix}" "${PROJECT_BINARY_DIR}/environment" SYMBOLIC)

find_package(CAF 0.17.6 REQUIRED COMPONENTS io)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Threads REQUIRED)
find_package(spdlog REQUIRED)
find_package(fmt REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(CLI11 REQUIRED)
# conda-forge's package of Boost's headers has no CMake files.
find_package(Boost 1.74 CONFIG QUIET)
if(NOT Boost_FOUND)
  find_path(BOOST_INCLUDE_DIR boost/version.hpp REQUIRED)
  add_library(Boost::headers INTERFACE IMPORTED)
  target_include_directories(Boost::headers INTERFACE "${BOOST_INCLUDE_DIR}")
endif()
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(SQLite3 3.37 REQUIRED) # strict tables
find_package(SQLiteCpp REQUIRED)
# Only Protobuf's own package knows that it needs Abseil. Debian 12 has none.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf 3.12 MODULE REQUIRED)
endif()

# caps_import(name header [find_path options]): the target caps::name for a
# library without a CMake package.
function(caps_import name header)
  string(TOUPPER ${name} variable)
  find_path(${variable}_INCLUDE_DIR ${header} REQUIRED)
  find_library(${variable}_LIBRARY ${name} REQUIRED)
  mark_as_advanced(${variable}_INCLUDE_DIR ${variable}_LIBRARY)
  add_library(caps::${name} UNKNOWN IMPORTED)
  set_target_properties(caps::${name} PROPERTIES
    IMPORTED_LOCATION "${${variable}_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${${variable}_INCLUDE_DIR}")
endfunction()

caps_import(xxhash xxhash.h)
# Use xxHash's runtime SIMD dispatch if the library was built with it.
include(CheckCXXSourceCompiles)
set(CMAKE_REQUIRED_INCLUDES ${XXHASH_INCLUDE_DIR})
set(CMAKE_REQUIRED_LIBRARIES ${XXHASH_LIBRARY})
check_cxx_source_compiles([[
  #include <xxh_x86dispatch.h>
  int main() { return static_cast<int>(XXH3_64bits_dispatch("", 0)); }
]] CAPS_XXHASH_DISPATCHES)
unset(CMAKE_REQUIRED_INCLUDES)
unset(CMAKE_REQUIRED_LIBRARIES)
if(CAPS_XXHASH_DISPATCHES)
  set_target_properties(caps::xxhash PROPERTIES
    INTERFACE_COMPILE_DEFINITIONS CAPS_XXHASH_DISPATCHES)
endif()

caps_import(zstd zstd.h)
caps_import(edit histedit.h)
caps_import(csv csv.h)
caps_import(minizip minizip/unzip.h)
# prometheus-cpp's CMake package also looks for curl and CivetWeb.
caps_import(prometheus-cpp-core prometheus/metric_family.h)

# caps_use_jemalloc(executable): replaces malloc, unless a sanitizer does.
# Plugins inherit the allocator from the program and must not link it.
caps_import(jemalloc jemalloc/jemalloc.h)
function(caps_use_jemalloc target)
  if(NOT CAPS_SANITIZE)
    target_sources(${target} PRIVATE
      ${PROJECT_SOURCE_DIR}/runtime/os/allocator_config.cpp)
    target_link_libraries(${target} PRIVATE caps::jemalloc)
  endif()
endfunction()

include(caps_torch)

# LibTorch for CUDA needs nvcc, whose release 12 accepts no GCC after 14.
set(caps_oldest_gcc 16)
if(TARGET torch_cuda)
  set(caps_oldest_gcc 14)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS caps_oldest_gcc)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}, but GCC "
    "${caps_oldest_gcc} or later is needed. Unset CXX and run ./bootstrap, which installs it.")
endif()
