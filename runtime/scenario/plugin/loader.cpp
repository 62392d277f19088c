// Loads a plugin and registers its components. A plugin is a shared library
// with a user's protocols, models or other components. Its bytes are checked
// before it is opened, including the ABI fingerprint: a text in the file that
// lists the compiler and library versions.

#include "runtime/scenario/plugin/loader.hpp"

#include "models/compression/external_compressor.hpp"
#include "runtime/os/crash_handler.hpp"
#include "runtime/scenario/plugin/plugin.hpp"

#include <dlfcn.h>
#include <elf.h>
#include <link.h>

#include <c10/util/Type.h>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>
#include <ranges>

namespace caps {

namespace {

constexpr auto entry_name = "caps_plugin";

/// First line of `plugin_abi`.
constexpr std::string_view abi_mark = "caps plugin abi\n";

std::string read_library(const std::filesystem::path& file) {
  constexpr std::string_view magic{"\x7f"
                                   "ELF"};
  // Check before opening, which would block on a FIFO.
  std::error_code unknown;
  auto status = std::filesystem::status(file, unknown);
  if (std::filesystem::exists(status)
      && !std::filesystem::is_regular_file(status))
    throw input_error("is not a regular file, expected a shared library");
  std::ifstream in{file, std::ios::binary};
  if (!in)
    throw input_error(fmt::format("cannot be read: {}", std::strerror(errno)));
  std::string start(magic.size(), '\0');
  in.read(start.data(), static_cast<std::streamsize>(start.size()));
  if (start != magic)
    throw input_error("is not a shared library");
  return start + std::string{std::istreambuf_iterator<char>{in}, {}};
}

/// Throws `input_error` for a truncated library, which `dlopen` would accept
/// and later crash on.
void check_elf_complete(const std::string& library) {
  auto cut_off = [] { return input_error("is truncated"); };
  ElfW(Ehdr) header{};
  if (library.size() < sizeof(header))
    throw cut_off();
  std::memcpy(&header, library.data(), sizeof(header));
  if (header.e_type != ET_DYN || header.e_phentsize != sizeof(ElfW(Phdr)))
    throw input_error("is not a shared library for this architecture");
  // The table of program headers, and each segment that it lists, must lie
  // within the file. The comparisons subtract, so that they cannot overflow.
  auto table_bytes = header.e_phnum * sizeof(ElfW(Phdr));
  if (header.e_phoff > library.size()
      || table_bytes > library.size() - header.e_phoff)
    throw cut_off();
  for (size_t i = 0; i < header.e_phnum; ++i) {
    ElfW(Phdr) segment{};
    std::memcpy(&segment, library.data() + header.e_phoff + i * sizeof(segment),
                sizeof(segment));
    if (segment.p_offset > library.size()
        || segment.p_filesz > library.size() - segment.p_offset)
      throw cut_off();
  }
}

/// Parses the fields of an ABI fingerprint.
std::map<std::string, std::string> abi_fields(std::string_view text) {
  std::map<std::string, std::string> result;
  for (auto part : std::views::split(text, '\n')) {
    std::string_view line{part};
    if (auto equals = line.find('='); equals != line.npos)
      result.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  return result;
}

/// Compares the library's ABI fingerprint with the runtime's.
void check_abi(const std::string& library) {
  auto mark = library.find(abi_mark);
  if (mark == std::string::npos)
    throw input_error(fmt::format(
      "has no entry point {}(); define it with CAPS_PLUGIN", entry_name));
  auto expected = abi_fields(plugin_abi);
  auto found = abi_fields(library.c_str() + mark); // NUL-terminated
  std::vector<std::string> differences;
  for (const auto& [name, value] : expected)
    if (auto& other = found[name]; other != value)
      differences.push_back(
        fmt::format("{} is {} in the plugin and {} in the runtime", name,
                    other.empty() ? "unknown" : other, value));
  if (!differences.empty())
    throw input_error(
      fmt::format("has an incompatible ABI ({}); rebuild it for this runtime",
                  join(differences)));
}

/// Demangles the first C++ symbol in a linker message.
std::string demangled(std::string text) {
  auto first = text.find("_Z");
  if (first == std::string::npos)
    return text;
  auto end = std::min(text.find_first_of(" ,;)", first), text.size());
  auto symbol = text.substr(first, end - first);
  return text.replace(first, symbol.size(), c10::demangle(symbol.c_str()));
}

/// Opens the library and calls its entry point. The library is never unloaded,
/// because the registered factories point into its code.
const plugin_entry& load(const std::filesystem::path& file) {
  auto problem = [&] {
    std::string text = dlerror();
    // Drop the file name, which the caller adds.
    if (text.starts_with(file.string() + ": "))
      text.erase(0, file.string().size() + 2);
    return input_error("cannot be loaded: " + demangled(std::move(text)));
  };
  auto library = dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
  if (library == nullptr)
    throw problem();
  auto symbol = dlsym(library, entry_name);
  if (symbol == nullptr)
    throw problem();
  return *reinterpret_cast<const plugin_entry* (*)()>(symbol)();
}

/// Adds the protocols that `to` lacks, marked with the name of their plugin so
/// that a crash report can name it.
void add_plugin_protocols(const registry<protocol_factory>& all,
                          const std::string& file_name,
                          registry<protocol_factory>& to) {
  for (const auto& entry : all.entries())
    if (to.find(entry.name) == nullptr)
      to.add({entry.name, entry.doc, [create = entry.factory, file_name] {
                auto result = create();
                if (result != nullptr)
                  result->plugin_file_name = file_name;
                return result;
              }});
}

void add_components(const std::filesystem::path& file, components& to) {
  watch_plugin_for_crashes(file.string());
  call_scope scope{"its registration"};
  const auto& entry = load(file);
  external_compressors compressors;
  // The plugin adds its protocols to a copy, so that the new ones can be told
  // apart and marked with the plugin's name.
  auto protocols = *to.protocols;
  plugin_registrar registrar{protocols,
                             *to.models,
                             *to.datasets,
                             *to.partitions,
                             *to.optimizers,
                             *to.schedules,
                             *to.topologies,
                             *to.exchange_schedules,
                             compressors.stateless,
                             compressors.streams,
                             to.messages};
  try {
    entry.add_components(registrar);
    add_plugin_protocols(protocols, file.filename().string(), *to.protocols);
    add_external_compressors(file.string(), compressors);
  } catch (const std::exception& e) {
    throw input_error(
      fmt::format("failed to register its components: {}", e.what()));
  } catch (...) {
    throw input_error("failed to register its components: unknown exception");
  }
}

template <class Factory>
void unshare_registry(std::shared_ptr<registry<Factory>>& factories) {
  factories = std::make_shared<registry<Factory>>(*factories);
}

/// Deep-copies the registries, so that a plugin does not extend the caller's.
components with_own_registries(components result) {
  unshare_registry(result.topologies);
  unshare_registry(result.exchange_schedules);
  unshare_registry(result.datasets);
  unshare_registry(result.partitions);
  unshare_registry(result.models);
  unshare_registry(result.optimizers);
  unshare_registry(result.schedules);
  unshare_registry(result.protocols);
  return result;
}

} // namespace

components with_plugin(const components& registry,
                       const std::filesystem::path& file) {
  try {
    // Inspect the file's bytes first, because `dlopen` already runs its code.
    auto library = read_library(file);
    check_elf_complete(library);
    auto path = std::filesystem::canonical(file);
    if (std::ranges::contains(registry.plugins, path.string()))
      return registry;
    check_abi(library);
    auto result = with_own_registries(registry);
    add_components(path, result);
    result.plugins.push_back(path.string());
    return result;
  } catch (const input_error& e) {
    throw input_error(fmt::format("plugin {} {}", file.string(), e.what()));
  }
}

} // namespace caps
