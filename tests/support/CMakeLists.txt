# An emulated GPU for machines without one, as an object library.
add_library(caps_far_device OBJECT
  far_device.cpp
  far_kernels.cpp
  far_memory.cpp
  far_sharing.cpp
  stream_order.cpp)
target_link_libraries(caps_far_device PRIVATE caps_options caps::plugin)
target_compile_options(caps_far_device PRIVATE $<$<CONFIG:Release>:-O0>)
set_target_properties(caps_far_device PROPERTIES
  POSITION_INDEPENDENT_CODE ON CXX_EXTENSIONS OFF)
