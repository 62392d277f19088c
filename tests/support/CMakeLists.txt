add_subdirectory(forking)

# An emulated GPU for machines without one, as an object library.
add_library(caps_emulated_device OBJECT
  emulated_device.cpp
  emulated_memory.cpp
  stream_order.cpp)
target_link_libraries(caps_emulated_device PRIVATE caps_options caps::plugin)
target_compile_options(caps_emulated_device PRIVATE $<$<CONFIG:Release>:-O0>)
set_target_properties(caps_emulated_device PROPERTIES
  POSITION_INDEPENDENT_CODE ON CXX_EXTENSIONS OFF)

# Starts the program from a test.
add_library(caps_test_process STATIC process.cpp ../runtime/support/program.cpp)
target_link_libraries(caps_test_process PRIVATE caps_options)
target_compile_definitions(caps_test_process PUBLIC
  CAPS_RUNTIME_PROGRAM="$<TARGET_FILE:caps_runtime_program>")
caps_optimize(caps_test_process -O0)
add_dependencies(caps_test_process caps_runtime_program)
