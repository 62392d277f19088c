# Generated protobuf classes for event files. They are a separate library so
# that the project's warning flags do not apply.
set(events_folder ${PROJECT_BINARY_DIR}/generated)
set(event_sources)
foreach(name event hyperparameters)
  set(proto ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto)
  set(stem ${events_folder}/runtime/reporting/tensorboard/${name}.pb)
  add_custom_command(
    OUTPUT ${stem}.cc ${stem}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${events_folder}
    COMMAND protobuf::protoc --cpp_out=${events_folder}
      --proto_path=${PROJECT_SOURCE_DIR} ${proto}
    DEPENDS ${proto} protobuf::protoc
    VERBATIM)
  list(APPEND event_sources ${stem}.cc ${stem}.h)
endforeach()
add_library(caps_event_messages STATIC ${event_sources})
add_library(caps::event_messages ALIAS caps_event_messages)
set_target_properties(caps_event_messages PROPERTIES
  UNITY_BUILD OFF
  CXX_CLANG_TIDY "")
caps_optimize(caps_event_messages -Og)
target_compile_features(caps_event_messages PUBLIC cxx_std_20)
target_include_directories(caps_event_messages SYSTEM PUBLIC ${events_folder})

# A LibTorch from conda loads its own release of Protobuf. So ours is static, and
# invisible outside the program.
set_property(TARGET protobuf::libprotobuf
  PROPERTY IMPORTED_LOCATION_RELEASE ${CAPS_TOOLCHAIN}/lib/libprotobuf.a)
file(CONFIGURE OUTPUT hidden.map CONTENT "{ local: *google?protobuf*; *google_2fprotobuf*; };")
target_link_options(caps_event_messages INTERFACE LINKER:--exclude-libs,libprotobuf.a
  LINKER:--version-script,${CMAKE_CURRENT_BINARY_DIR}/hidden.map)
target_link_libraries(caps_event_messages PUBLIC protobuf::libprotobuf ZLIB::ZLIB)
