// Preloaded into the compiler; see caps_compiler_launcher.cmake.

#define _GNU_SOURCE
#include <stddef.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

// GCC maps its garbage-collected heap itself, in anonymous blocks of 2 MB.
void* mmap(void* address, size_t bytes, int protection, int flags, int file,
           off_t offset) {
  void* result
    = (void*)syscall(SYS_mmap, address, bytes, protection, flags, file, offset);
  if (result != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0)
    madvise(result, bytes, MADV_HUGEPAGE);
  return result;
}

void* mmap64(void*, size_t, int, int, int, off_t) __attribute__((alias("mmap")));
