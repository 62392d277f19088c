# caps_empty_libraries(FOLDER)
#
# Creates stubs for the OpenCV and FFmpeg libraries that Debian's LibTorch links
# but does not use. With their dependencies, they account for 236 of 322 loaded
# libraries and a third of the startup time. Tests load the stubs by adding
# FOLDER to LD_LIBRARY_PATH.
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
  file(WRITE ${folder}/empty.c "void caps_empty(void) {}\n")
  foreach(name IN LISTS names)
    string(REGEX REPLACE "[][]" "" name ${name})
    if(NOT EXISTS ${folder}/${name})
      execute_process(COMMAND ${CMAKE_CXX_COMPILER} -x c -shared -nostdlib -fPIC
        -Wl,-soname,${name} -o ${folder}/${name} ${folder}/empty.c)
    endif()
  endforeach()
endfunction()
