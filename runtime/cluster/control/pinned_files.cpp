// Hashes the files that must be the same on the head and on a host whose owner
// has approved a scenario (`join --scenario`), and that must not change
// afterward.

#include "runtime/cluster/control/pinned_files.hpp"

#include "messages/base/file_digest.hpp"
#include "runtime/cluster/pki/openssl.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <array>
#include <fstream>
#include <memory>
#include <set>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Reads in blocks, because the file may not fit in memory.
std::string regular_file_digest(const fs::path& file) {
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context{
    EVP_MD_CTX_new(), EVP_MD_CTX_free};
  auto check = [](int status) {
    if (status != 1)
      throw_openssl("cannot compute SHA-256");
  };
  check(context ? EVP_DigestInit(context.get(), EVP_sha256()) : 0);
  std::ifstream in{file, std::ios::binary};
  for (std::array<char, 1 << 16> block{}; in;) {
    in.read(block.data(), block.size());
    check(EVP_DigestUpdate(context.get(), block.data(),
                           static_cast<size_t>(in.gcount())));
  }
  std::array<unsigned char, SHA256_DIGEST_LENGTH> bytes{};
  check(EVP_DigestFinal(context.get(), bytes.data(), nullptr));
  return in.eof() ? fmt::format("{:02x}", fmt::join(bytes, "")) : "";
}

} // namespace

std::string content_digest(const fs::path& path) {
  std::error_code problem; // also ends a cycle of links
  if (fs::is_regular_file(path, problem))
    return regular_file_digest(path);
  std::set<std::string> names;
  for (fs::directory_iterator i{path, problem}, end; !problem && i != end;
       i.increment(problem))
    names.insert(i->path().filename());
  if (problem)
    return {};
  names.erase("__pycache__"); // a run writes it
  std::string listing;
  for (const auto& name : names) {
    auto digest = content_digest(path / name);
    if (digest.empty())
      return {};
    listing += name + '\0' + digest + '\0';
  }
  return sha256_text(listing) + " (directory)";
}

bool is_dataset_key(const std::string& key) {
  return key == "data.path" || key == "data.node_path";
}

std::map<std::string, std::string>
shared_file_digests(const scenario& scenario) {
  std::map<std::string, std::string> result;
  std::map<std::string, std::string> by_path; // many edges share one trace
  for (const auto& [key, path] : declared_paths(scenario)) {
    if (is_dataset_key(key))
      continue;
    if (!by_path.contains(path))
      by_path[path] = content_digest(path);
    result[key] = by_path[path];
  }
  return result;
}

} // namespace caps
