# Defines caps::torch: the LibTorch in the PyTorch of the interpreter CAPS_PYTHON.
# Also needs CAPS_TOOLCHAIN.
#
# PyTorch's own CMake package demands nvcc for a CUDA build, although we compile
# no CUDA code. The program links only the part for the CPU, which has the same
# interface in all builds of a release, and loads the part for CUDA when it needs it.
execute_process(COMMAND "${CAPS_PYTHON}" "${CMAKE_CURRENT_LIST_DIR}/find_torch.py"
  OUTPUT_VARIABLE caps_found_torch OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
list(POP_FRONT caps_found_torch CAPS_TORCH_VERSION CAPS_TORCH_LIBRARIES)

# The links keep out the installation's other headers, such as those of its fmt.
set(caps_torch_headers "${PROJECT_BINARY_DIR}/CMakeFiles/torch")
file(MAKE_DIRECTORY "${caps_torch_headers}")
foreach(folder ATen c10 caffe2 torch)
  file(CREATE_LINK "${CAPS_TORCH_LIBRARIES}/../include/${folder}"
    "${caps_torch_headers}/${folder}" SYMBOLIC)
endforeach()

add_library(caps::torch INTERFACE IMPORTED)
target_include_directories(caps::torch INTERFACE
  "${caps_torch_headers}" "${caps_torch_headers}/torch/csrc/api/include")
target_link_libraries(caps::torch INTERFACE
  "${CAPS_TORCH_LIBRARIES}/libtorch_cpu.so" "${CAPS_TORCH_LIBRARIES}/libc10.so")
target_link_options(caps::torch INTERFACE
  # LibTorch may need a newer glibc than the toolchain's.
  LINKER:--allow-shlib-undefined
  # The toolchain comes first, because a conda environment may have older copies of its
  # libraries. RPATH, unlike RUNPATH, has priority over the LD_LIBRARY_PATH of a cluster's modules.
  "LINKER:--disable-new-dtags,-rpath,${CAPS_TOOLCHAIN}/lib")
