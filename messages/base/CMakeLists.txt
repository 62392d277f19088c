# Errors, options, registries, random streams and files. No CAF or LibTorch.
caps_library(base OPTIMIZE -O3
  LINK fmt::fmt OpenSSL::Crypto)

caps_sources(base GROUP base
  atomic_file.cpp
  cache_folder.cpp
  checksums.cpp
  csv_records.cpp
  csv_table.cpp
  exception_message.cpp
  file_digest.cpp
  folder_entries.cpp
  mapped_file.cpp
  median_mad.cpp
  name_list.cpp
  options.cpp
  pinned_file.cpp
  prefixed_options.cpp
  random_stream.cpp
  registry.cpp
  safe_paths.cpp
  time_trace.cpp
  toml_depth.cpp)

target_link_libraries(caps_base PRIVATE caps::csv caps::xxhash Boost::headers)
