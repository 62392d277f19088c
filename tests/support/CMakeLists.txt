# An emulated GPU for machines without one, as an object library.
add_library(caps_emulated_device OBJECT
  emulated_device.cpp
  emulated_memory.cpp
  stream_order.cpp)
target_link_libraries(caps_emulated_device PRIVATE caps_options caps::plugin)
target_compile_options(caps_emulated_device PRIVATE $<$<CONFIG:Release>:-O0>)
set_target_properties(caps_emulated_device PROPERTIES
  POSITION_INDEPENDENT_CODE ON CXX_EXTENSIONS OFF)
