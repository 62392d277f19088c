// The corpus of a `token_dataset`: an immutable sequence of token ids.

#include "models/data/token_sequence.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/mapped_file.hpp"
#include "models/io/array.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

template <class Id>
void token_sequence::assign(std::span<const std::byte> content,
                            std::shared_ptr<const void> owner) {
  if (content.size() % sizeof(Id) != 0)
    throw data_error(fmt::format("{}: has {} bytes, not a multiple of the {} "
                                 "bytes of a token id; check data.format",
                                 origin_, content.size(), sizeof(Id)));
  bytes_ = content;
  owner_ = std::move(owner);
  id_bytes_ = sizeof(Id);
  decode_ = [](const std::byte* ids, int64_t position) {
    return static_cast<int64_t>(element_at<Id>(ids, position));
  };
}

token_sequence token_sequence::read(const std::string& path,
                                    std::string_view format) {
  auto file = std::make_shared<mapped_file>(path);
  token_sequence result;
  result.origin_ = path;
  if (format == "bytes") {
    result.assign<uint8_t>(file->bytes(), file);
  } else if (format == "uint16") {
    result.assign<uint16_t>(file->bytes(), file);
  } else if (format == "uint32") {
    result.assign<uint32_t>(file->bytes(), file);
  } else {
    auto array = parse_npy(file->bytes(), path, file);
    if (array.is_real() || array.shape.size() != 1)
      throw data_error(
        fmt::format("{}: expected a 1-D array of integer token ids, got {} {}",
                    path, c10::toString(array.type), shape_text(array.shape)));
    with_type_of(array, [&](auto id) {
      result.assign<decltype(id)>(array.bytes, array.owner);
    });
  }
  return result;
}

token_sequence::token_sequence(std::vector<uint32_t> ids, std::string origin)
  : origin_(std::move(origin)) {
  auto owner = std::make_shared<std::vector<uint32_t>>(std::move(ids));
  assign<uint32_t>(std::as_bytes(std::span{*owner}), owner);
}

token_sequence token_sequence::slice(int64_t first, int64_t last) const {
  auto result = *this;
  result.bytes_ = bytes_.subspan(static_cast<size_t>(first) * id_bytes_,
                                 static_cast<size_t>(last - first) * id_bytes_);
  return result;
}

} // namespace caps
