# Finds LibTorch on CMAKE_PREFIX_PATH, or else Debian's. Its own target carries
# outdated -std and warning flags and lists libraries by full path; caps::torch
# exposes the required parts.
find_package(Torch REQUIRED)
add_library(caps_torch INTERFACE)
add_library(caps::torch ALIAS caps_torch)
target_link_libraries(caps_torch INTERFACE ${TORCH_LIBRARIES})
if(TORCH_CXX_FLAGS)
  separate_arguments(caps_torch_flags UNIX_COMMAND "${TORCH_CXX_FLAGS}")
  target_compile_options(caps_torch INTERFACE ${caps_torch_flags})
endif()

# LibTorch 1.13 uses a vector of the incomplete type IValue, which Clang refuses
# unless this header comes first.
target_compile_options(caps_torch INTERFACE
  $<$<CXX_COMPILER_ID:Clang>:SHELL:-include ATen/core/ivalue.h>)
