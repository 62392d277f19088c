# Errors, options, registries, random streams and files. No CAF or LibTorch.
caps_library(base OPTIMIZE -O2
  LINK fmt::fmt OpenSSL::Crypto)

caps_sources(base GROUP base
  atomic_file.cpp
  checked_arithmetic.cpp
  checksums.cpp
  csv_layout.cpp
  csv_records.cpp
  csv_rows.cpp
  csv_table.cpp
  csv_values.cpp
  errors.cpp
  file_digest.cpp
  files.cpp
  line_wrap.cpp
  mapped_file.cpp
  median_mad.cpp
  name_list.cpp
  options.cpp
  prefixed_options.cpp
  printable.cpp
  random_stream.cpp
  registry.cpp
  run_interval.cpp
  safe_paths.cpp
  time_trace.cpp
  toml_depth.cpp
  unicode_text.cpp
  utf8.cpp)

target_link_libraries(caps_base PRIVATE caps::csv caps::utf8proc caps::xxhash Boost::headers)
