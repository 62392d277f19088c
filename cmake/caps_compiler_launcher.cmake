# Sets the command that starts each compiler, unless the user has chosen one.
if(CMAKE_CXX_COMPILER_LAUNCHER)
  return()
endif()
set(CMAKE_CXX_COMPILER_LAUNCHER env)

# A compiler follows pointers through gigabytes of memory, so huge pages save it
# an eighth of its time. Many kernels give them only to programs that ask, which
# GCC does not. The loader would split a path at spaces and colons.
set(caps_huge_pages ${PROJECT_BINARY_DIR}/CMakeFiles/huge_pages.so)
if(CMAKE_SIZEOF_VOID_P EQUAL 8 AND NOT caps_huge_pages MATCHES "[ :]")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -x c -O1 -shared -fPIC
    -o ${caps_huge_pages} ${CMAKE_CURRENT_LIST_DIR}/huge_pages.c
    RESULT_VARIABLE caps_failed ERROR_QUIET)
  if(NOT caps_failed)
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
      LD_PRELOAD=${caps_huge_pages} GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
  endif()
endif()

find_program(CAPS_CCACHE ccache)
if(CAPS_CCACHE)
  # Without the sloppiness, ccache skips files that use a precompiled header.
  # CCACHE_DEPEND saves a run of the preprocessor on each miss.
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
    CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=1 "${CAPS_CCACHE}")
endif()
