# caps_empty_libraries(FOLDER)
#
# Creates stubs for the OpenCV and FFmpeg libraries that Debian's LibTorch links
# but does not use. With their dependencies, they account for 236 of 322 loaded
# libraries and a third of the startup time. Tests load the stubs by adding
# FOLDER to LD_LIBRARY_PATH.
#
# Our own calls to OpenCV are bound lazily, so only tests that decode images
# need the real libraries (tests/data). OpenCV is not stubbed if the toolchain
# binds symbols at startup.
function(caps_empty_libraries folder)
  find_library(CAPS_TORCH_CPU torch_cpu)
  find_program(CAPS_READELF readelf)
  if(NOT CAPS_TORCH_CPU OR NOT CAPS_READELF)
    return()
  endif()
  execute_process(COMMAND ${CAPS_READELF} --dynamic --dyn-syms --wide ${CAPS_TORCH_CPU}
    OUTPUT_VARIABLE about ERROR_QUIET)
  if(about MATCHES "UND _ZNK?2cv|UND [^\n]*@LIB(AV|SW)")
    return() # this LibTorch build uses them
  endif()
  string(REGEX MATCHALL "\\[lib(opencv_|av|sw)[^]]*\\]" names "${about}")
  file(WRITE ${folder}/probe.cpp "int main() {}\n")
  try_compile(CAPS_BINDING_PROBE ${folder} ${folder}/probe.cpp COPY_FILE ${folder}/probe)
  execute_process(COMMAND ${CAPS_READELF} --dynamic ${folder}/probe OUTPUT_VARIABLE flags)
  if(flags MATCHES "NOW" OR CMAKE_CXX_FLAGS MATCHES "-fno-plt")
    list(FILTER names EXCLUDE REGEX "opencv_(core|imgcodecs|imgproc)")
  endif()
  file(WRITE ${folder}/empty.c "void caps_empty(void) {}\n")
  foreach(name IN LISTS names)
    string(REGEX REPLACE "[][]" "" name ${name})
    if(NOT EXISTS ${folder}/${name})
      execute_process(COMMAND ${CMAKE_CXX_COMPILER} -x c -shared -nostdlib -fPIC
        -Wl,-soname,${name} -o ${folder}/${name} ${folder}/empty.c)
    endif()
  endforeach()
endfunction()
