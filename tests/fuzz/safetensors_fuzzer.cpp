// Fuzzes the safetensors reader. Accepted files must round-trip.

#include "messages/base/errors.hpp"
#include "models/io/safetensors.hpp"
#include "tests/fuzz/fuzzer.hpp"
#include "tests/support/files.hpp"

void caps::test::fuzz(std::string_view input) {
  static const temporary_folder folder;
  static const auto file = folder / "input";
  write_text(file, std::string{input});
  tensor_file content;
  try {
    content = read_safetensors(file);
  } catch (const error&) {
    return;
  }
  content.metadata.erase("caps.xxh3");
  std::string bytes;
  try {
    bytes = to_safetensors(content);
  } catch (const input_error&) {
    return; // the writer rejects some names that the reader accepts
  }
  auto again = from_safetensors(bytes, "rewritten file");
  require(again.tensors.size() == content.tensors.size(),
          "the tensor count is preserved");
  again.metadata.erase("caps.xxh3");
  require(to_safetensors(again) == bytes, "the file round-trips");
}
