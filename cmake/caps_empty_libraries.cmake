# caps_empty_libraries(FOLDER)
#
# Debian's LibTorch names libraries of OpenCV and FFmpeg of which it uses nothing. With
# all that these need they are 236 of the 322 that a program loads, and a third of the
# time it takes to start, which tests do a thousand times. This makes libraries of their
# names in FOLDER that hold nothing: where LD_LIBRARY_PATH names it, these are loaded.
#
# Our own calls to OpenCV are bound lazily, so only tests that decode images need the real
# libraries (tests/data). OpenCV is not stubbed if the toolchain binds symbols at start-up.
function(caps_empty_libraries folder)
  find_library(CAPS_TORCH_CPU torch_cpu)
  find_program(CAPS_READELF readelf)
  if(NOT CAPS_TORCH_CPU OR NOT CAPS_READELF)
    return()
  endif()
  execute_process(COMMAND ${CAPS_READELF} --dynamic --dyn-syms --wide ${CAPS_TORCH_CPU}
    OUTPUT_VARIABLE about ERROR_QUIET)
  if(about MATCHES "UND _ZNK?2cv|UND [^\n]*@LIB(AV|SW)")
    return() # this one uses them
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
