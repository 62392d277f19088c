target_sources(caps_models PRIVATE
  csv_records.cpp
  csv_table.cpp
  folder_entries.cpp
  image_cache.cpp
  image_file.cpp
  jpeg_check.cpp
  mapped_file.cpp
  npy.cpp
  npz.cpp
  safetensors_arrays.cpp)
target_link_libraries(caps_models PRIVATE
  caps::csv caps::minizip caps::opencv_imgcodecs caps::opencv_imgproc
  caps::opencv_core JPEG::JPEG)
# The headers of OpenCV and libjpeg define unprefixed macros and types.
set_source_files_properties(image_file.cpp jpeg_check.cpp
  TARGET_DIRECTORY caps_models PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
