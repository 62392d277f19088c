// Ends the program if its PyTorch has been replaced by another release. The
// libraries of all releases have the same names, but different interfaces.

#include <torch/version.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include <dlfcn.h>
#include <link.h>
#include <unistd.h>

namespace {

/// Runs before the static constructors, some of which call LibTorch.
[[gnu::constructor(101)]] void require_release_of_build() {
  link_map* library = nullptr;
  ::dlinfo(::dlopen("libc10.so", RTLD_LAZY | RTLD_NOLOAD), RTLD_DI_LINKMAP,
           static_cast<void*>(&library));
  auto folder = std::filesystem::path{library->l_name}.parent_path();
  std::ifstream header{folder / "../include/torch/headeronly/version.h"};
  std::string text;
  if (!std::getline(header, text, '\0')
      || text.contains("\"" TORCH_VERSION "\""))
    return;
  std::fprintf(stderr,
               "error: this program was built for PyTorch " TORCH_VERSION
               ", but %s has another release; rebuild it with ./bootstrap run "
               "--version\n",
               folder.c_str());
  ::_exit(2);
}

} // namespace
