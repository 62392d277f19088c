# Third-party libraries, all through imported targets, so that their headers
# are SYSTEM. toolchain.yml lists their packages.

file(REAL_PATH "${CMAKE_CXX_COMPILER}" caps_compiler)
get_filename_component(caps_compiler_prefix "${caps_compiler}/../.." ABSOLUTE)
set(CAPS_TOOLCHAIN "${caps_compiler_prefix}" CACHE PATH "The environment of cmake/toolchain.yml")
if(NOT EXISTS "${CAPS_TOOLCHAIN}/include/caf/config.hpp")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is not the compiler that ./bootstrap installs. Run "
    "./bootstrap run, put build/tools on PATH, unset CXX, and configure with --fresh.")
endif()
# The toolchain has its own glibc, so the system's libraries must not be found.
list(APPEND CMAKE_FIND_ROOT_PATH "${CAPS_TOOLCHAIN}"
  "${CAPS_TOOLCHAIN}/x86_64-conda-linux-gnu/sysroot")
list(PREPEND CMAKE_PREFIX_PATH "${CAPS_TOOLCHAIN}")
foreach(kind INCLUDE LIBRARY PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()

# The default Python of bootstrap.
set(caps_default_python "${PROJECT_SOURCE_DIR}/build/conda/bin/python3")
set(CAPS_PYTHON "${caps_default_python}"
  CACHE FILEPATH "The interpreter whose PyTorch the program is built against")
# The program finds its default interpreter through this link.
file(CREATE_LINK "${CAPS_PYTHON}" "${PROJECT_BINARY_DIR}/interpreter" SYMBOLIC)
include(caps_torch)

# SQLiteCpp's package sets this later, which would change all commands in the second configuration.
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(CAF 0.17.6 REQUIRED COMPONENTS io)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Threads REQUIRED)
find_package(spdlog REQUIRED)
find_package(fmt REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(CLI11 REQUIRED)
# conda-forge's package of Boost's headers has no CMake files.
find_path(BOOST_INCLUDE_DIR boost/version.hpp REQUIRED)
add_library(Boost::headers INTERFACE IMPORTED)
target_include_directories(Boost::headers INTERFACE "${BOOST_INCLUDE_DIR}")
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(SQLite3 3.37 REQUIRED) # strict tables
find_package(SQLiteCpp REQUIRED)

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

caps_import(utf8proc utf8proc.h)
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
