# caps_fuzzer(name LINK ... [SOURCES ...] [INPUTS folder ...]): adds a fuzz
# target and a test that replays its corpus. With CAPS_FUZZ (Clang), the target
# is a libFuzzer program.
add_custom_target(fuzzers)
function(caps_fuzzer name)
  cmake_parse_arguments(ARG "" "" "LINK;SOURCES;INPUTS" ${ARGN})
  set(program fuzz_${name})
  add_executable(${program} EXCLUDE_FROM_ALL
    ${name}_fuzzer.cpp fuzzer.cpp ${ARG_SOURCES})
  target_link_libraries(${program} PRIVATE caps_options ${ARG_LINK})
  set_target_properties(${program} PROPERTIES
    UNITY_BUILD OFF
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests")
  add_dependencies(fuzzers ${program})
  set(inputs "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}" ${ARG_INPUTS})
  set(options)
  if(CAPS_FUZZ)
    target_link_options(${program} PRIVATE -fsanitize=fuzzer)
    set(options -runs=0)
  else()
    target_sources(${program} PRIVATE replay_corpus.cpp)
    caps_optimize(${program} -O0)
  endif()
  add_test(NAME fuzz.${name} COMMAND ${program} ${options} ${inputs})
  caps_test_timeout(fuzz.${name} 120)
  set_tests_properties(fuzz.${name} PROPERTIES LABELS "fuzz;long")
  caps_set_test_environment(fuzz.${name})
endfunction()

set(made_recording ../runtime/recording/debugger/synthetic_recording.cpp)
caps_fuzzer(data LINK caps::models)
caps_fuzzer(frames LINK caps::runtime)
caps_fuzzer(packed LINK caps::runtime)
caps_fuzzer(recording LINK caps::runtime SOURCES ${made_recording})
caps_fuzzer(replay LINK caps::recording SOURCES ${made_recording})
caps_fuzzer(safetensors LINK caps::models)
caps_fuzzer(scenario LINK caps::runtime INPUTS "${PROJECT_SOURCE_DIR}/scenarios")
caps_fuzzer(settings LINK caps::runtime)
caps_fuzzer(state LINK caps::models)
caps_fuzzer(wire LINK caps::actors)

# Regenerates the corpus of `wire`; not built by default.
add_executable(wire_corpus EXCLUDE_FROM_ALL wire_corpus.cpp)
target_link_libraries(wire_corpus PRIVATE caps_options caps::runtime)

# Checks that all of the above compile, as one translation unit in which a macro
# gives each definition of `fuzz` its own name.
file(GLOB sources *_fuzzer.cpp) # adding a fuzzer above refreshes it
add_library(compile_fuzzers OBJECT EXCLUDE_FROM_ALL ${sources} fuzzer.cpp wire_corpus.cpp)
target_link_libraries(compile_fuzzers PRIVATE caps_options caps::runtime)
caps_optimize(compile_fuzzers -O0)
set_target_properties(compile_fuzzers PROPERTIES
  UNITY_BUILD ON UNITY_BUILD_UNIQUE_ID fuzz UNITY_BUILD_CODE_BEFORE_INCLUDE [[
#pragma GCC diagnostic ignored "-Wshadow"
#include <string_view>
namespace caps::test { void fuzz(std::string_view); }]])
