# caps_bench: measures runtime overhead against baselines from the same run.
find_package(benchmark REQUIRED)

set(sources
  bench_device.cpp
  compression_bench.cpp
  consensus_bench.cpp
  layouts.cpp
  main.cpp
  null_compute.cpp
  optimizer_bench.cpp
  plain_ping_pong.cpp
  ratio.cpp
  run_bench.cpp
  skipping_bench.cpp
  torch_ring.cpp
  torch_sgd.cpp
  wire_bench.cpp)
add_executable(caps_bench ${sources})
caps_use_jemalloc(caps_bench)
target_link_libraries(caps_bench PRIVATE caps_options caps::runtime benchmark::benchmark)

# Baseline for messaging (Debian: libgloo-dev).
find_package(Gloo CONFIG QUIET)
if(TARGET gloo)
  target_sources(caps_bench PRIVATE gloo_ping_pong.cpp)
  target_link_libraries(caps_bench PRIVATE gloo)
  target_compile_definitions(caps_bench PRIVATE CAPS_BENCH_GLOO)
endif()

# Checks that the benchmarks compile, without the time to optimize and link them.
add_library(compile_bench OBJECT ${sources})
target_link_libraries(compile_bench PRIVATE caps_options caps::runtime benchmark::benchmark)
caps_optimize(compile_bench -O0)
