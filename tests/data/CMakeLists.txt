# Compares the data readers with pandas and NumPy.
add_executable(dump_dataset dump_dataset.cpp)
target_link_libraries(dump_dataset PRIVATE caps::models nlohmann_json::nlohmann_json)
caps_optimize(dump_dataset -O0)

foreach(name arrays run_status saved_metadata tables text)
  add_test(NAME data.${name} COMMAND ${CMAKE_COMMAND} -E env
    DUMP_DATASET=$<TARGET_FILE:dump_dataset>
    ${caps_forked_python} -B -m unittest ${name}_test
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  caps_test_timeout(data.${name} 180)
  set_tests_properties(data.${name} PROPERTIES LABELS "data;reference")
  caps_set_test_environment(data.${name})
endforeach()
