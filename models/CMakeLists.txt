# Numerics: models, datasets, optimizers and update rules. No CAF.
caps_library(models OPTIMIZE -O1 PRECOMPILE
  LINK caps::base caps::torch nlohmann_json::nlohmann_json
    Threads::Threads ZLIB::ZLIB ${CMAKE_DL_LIBS})
target_link_libraries(caps_models PRIVATE caps::minizip caps::xxhash
  Boost::headers)

# The part of `models` that loops over the elements of tensors, and is therefore
# vectorized. -O3 would take twice as long to compile it.
caps_library(kernels OBJECT OPTIMIZE -O2
  LINK caps::base caps::torch nlohmann_json::nlohmann_json Boost::headers)
target_compile_options(caps_kernels PRIVATE
  "$<$<CXX_COMPILER_ID:GNU>:-fvect-cost-model=dynamic;-fpeel-loops;-funswitch-loops>")
# A square root that may set errno keeps a loop, such as Adam's, from being
# vectorized. The results have the same bits.
target_compile_options(caps_kernels PRIVATE -fno-math-errno)
target_sources(caps_models PRIVATE $<TARGET_OBJECTS:caps_kernels>)

caps_sources(kernels GROUP rules
  data/file_dataset.cpp
  data/image_dataset.cpp
  kernels/digest.cpp
  kernels/fused_pass.cpp
  kernels/linear_sum.cpp
  kernels/norms.cpp
  kernels/trimmed_mean.cpp
  kernels/vector_loop.cpp
  nets/logistic.cpp
  nets/max_pool.cpp
  optim/adam.cpp
  optim/delayed_nesterov.cpp
  optim/lars.cpp
  optim/muon.cpp
  optim/outer_step.cpp
  optim/sgd.cpp
  rules/aggregation.cpp
  rules/averaging.cpp
  rules/c_admm.cpp
  rules/choco.cpp
  rules/d_squared.cpp
  rules/delay_compensation.cpp
  rules/distance.cpp
  rules/dual_edge.cpp
  rules/elastic.cpp
  rules/gossip.cpp
  rules/gradient_tracking.cpp
  rules/isvr.cpp
  rules/pdmm_sgd.cpp
  rules/push_sum.cpp)

caps_sources(kernels GROUP compression
  compression/caps_skipping.cpp
  compression/change_detection.cpp
  compression/chunked_top_k.cpp
  compression/compressed_vector.cpp
  compression/error_feedback.cpp
  compression/low_bit.cpp
  compression/low_rank.cpp
  compression/magnitude_filter.cpp
  compression/packed_indices.cpp
  compression/packed_ranges.cpp
  compression/parts.cpp
  compression/powersgd.cpp
  compression/quantize8.cpp
  compression/selection.cpp
  compression/sparse_mean.cpp
  compression/sparsifiers.cpp
  compression/value_format.cpp
  compression/varint.cpp)

caps_sources(models GROUP data
  data/array_data.cpp
  data/array_samples.cpp
  data/built_in_datasets.cpp
  data/built_in_partitions.cpp
  data/category_names.cpp
  data/byte_source.cpp
  data/character_tokenizer.cpp
  data/cifar.cpp
  data/class_labels.cpp
  data/clients.cpp
  data/csv_data.cpp
  data/data_search.cpp
  data/dataset.cpp
  data/device_samples.cpp
  data/file_data.cpp
  data/idx.cpp
  data/least_squares.cpp
  data/mnist.cpp
  data/partition.cpp
  data/preprocessing.cpp
  data/private_data.cpp
  data/published_data.cpp
  data/resharding.cpp
  data/row_dataset.cpp
  data/sampler.cpp
  data/synthetic.cpp
  data/table_options.cpp
  data/table_split.cpp
  data/text_data.cpp
  data/token_dataset.cpp
  data/token_sequence.cpp
  io/npy.cpp
  io/npz.cpp
  io/safetensors.cpp
  io/safetensors_arrays.cpp
  io/safetensors_header.cpp
  io/state_archive.cpp
  io/weights.cpp)

caps_sources(models GROUP nets
  kernels/device/cuda_library.cpp
  kernels/device/device.cpp
  kernels/device/thread_stream.cpp
  nets/built_in_nets.cpp
  nets/classic_cnns.cpp
  nets/gpt.cpp
  nets/initialize.cpp
  nets/layers.cpp
  nets/least_squares.cpp
  nets/loss.cpp
  nets/mlp.cpp
  nets/net.cpp
  nets/net_builder.cpp
  nets/resnet.cpp
  nets/vgg.cpp
  tensor/allocation_route.cpp
  tensor/flat_buffer.cpp
  tensor/memory.cpp
  tensor/memory_traffic.cpp
  tensor/parameter_layout.cpp
  tensor/parameter_slices.cpp
  tensor/parameter_vector.cpp
  tensor/random_state.cpp
  tensor/range_copy.cpp
  tensor/state_inspector.cpp
  tensor/state_values.cpp
  tensor/tensor_mask.cpp
  tensor/threads.cpp)

caps_sources(models GROUP training
  compression/built_in_compressors.cpp
  compression/external_compressor.cpp
  compression/replica.cpp
  compression/skip_threshold.cpp
  compression/stream_compressor.cpp
  compression/stream_size.cpp
  mixing/contraction_factor.cpp
  mixing/fastest_mixing.cpp
  mixing/mixing.cpp
  optim/built_in_optimizers.cpp
  optim/custom_step.cpp
  optim/decay_ranges.cpp
  optim/optimizer.cpp
  optim/optimizer_size.cpp
  optim/outer_optimizer.cpp
  optim/parameter_groups.cpp
  optim/per_tensor_optimizer.cpp
  optim/schedule.cpp
  optim/task_optimizer.cpp
  optim/update.cpp
  training/byzantine.cpp
  training/confusion.cpp
  training/evaluation.cpp
  training/gaussian_mechanism.cpp
  training/gradient.cpp
  training/landscape/directions.cpp
  training/model_parts.cpp
  training/native_task.cpp
  training/policy_task.cpp
  training/task.cpp
  training/task_evaluation.cpp
  training/timing_task.cpp)
