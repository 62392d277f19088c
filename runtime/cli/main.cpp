// The entry point of `caps_runtime`.

#include "runtime/cli/program.hpp"

int main(int argc, char** argv) {
  caps::run_program(argc, argv);
}
