caps_floor(models
  SOURCES
    classification.cpp
    confusion.cpp
    deep_key.cpp
    difference.cpp
    evaluation.cpp
    file_digest.cpp
    finite.cpp
    flat_buffer.cpp
    fused_pass.cpp
    gradient.cpp
    large_blocks.cpp
    memory.cpp
    message_of.cpp
    name_list.cpp
    norms.cpp
    options.cpp
    parameter_layout.cpp
    parameter_vector.cpp
    prefixed_options.cpp
    random_state.cpp
    random_stream.cpp
    state_values.cpp
    registry.cpp
    threads.cpp
    time_trace.cpp
    usual_time.cpp
    vector_loop.cpp
    vector_parts.cpp
  LINK caps::torch fmt::fmt OpenSSL::Crypto ZLIB::ZLIB ${CMAKE_DL_LIBS})

foreach(room device nets data optim consensus compression checkpoint files landscape torchscript)
  add_subdirectory(${room})
endforeach()
