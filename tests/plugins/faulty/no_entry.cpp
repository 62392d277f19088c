// Has the ABI marker, but no entry point.

#include "runtime/scenario/plugin/abi.hpp"

extern "C" const void* another_name() {
  return caps::plugin_abi;
}
