// Checks actor messages that are deserialized from untrusted bytes, such as
// those of another process or a snapshot. "@<>" is the signature of an empty
// message, which is refused.

#include "messages/message_checks.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/sec.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace caps {

namespace {

/// Counts the messages that this thread is deserializing, one inside the other,
/// so that hostile input cannot overflow the stack.
class nesting_level {
public:
  nesting_level() noexcept { ++depth_; }
  ~nesting_level() { --depth_; }

  nesting_level(const nesting_level&) = delete;
  nesting_level& operator=(const nesting_level&) = delete;

  bool is_too_deep() const noexcept { return depth_ > depth_max; }

private:
  static constexpr int depth_max = 8;
  static inline thread_local int depth_ = 0;
};

/// Whether a signature such as "@<>+a+b" has only types that are safe to load.
/// Some of CAF's own types nest or allocate without a bound. Their names have
/// an "@", as in "std::vector<@message>", except for "settings".
bool has_safe_types(std::string_view signature) {
  static constexpr std::string_view safe[]
    = {"@<>",     "@atom",   "@i8",       "@i16",      "@i32", "@i64",
       "@u8",     "@u16",    "@u32",      "@u64",      "@str", "@strmap",
       "@strset", "@strvec", "@timespan", "@timestamp"};
  for (size_t begin = 0; begin < signature.size();) {
    auto end = std::min(signature.find('+', begin), signature.size());
    auto name = signature.substr(begin, end - begin);
    auto is_caf_type = name.contains('@') || name == "settings";
    if (is_caf_type && !std::ranges::contains(safe, name))
      return false;
    begin = end + 1;
  }
  return true;
}

} // namespace

caf::error load_checked(caf::deserializer& source, caf::message& message) {
  // Read the type names with a second deserializer, to check them before CAF
  // constructs any value.
  caf::binary_deserializer ahead{
    source.context(),
    dynamic_cast<caf::binary_deserializer&>(source).remainder()};
  uint16_t type_number = 0;
  std::string signature;
  if (auto problem = ahead.begin_object(type_number, signature))
    return problem;
  nesting_level level;
  if (level.is_too_deep() || signature == "@<>" || !has_safe_types(signature))
    return caf::make_error(caf::sec::unexpected_message);
  return message.load(source);
}

caf::error load_checked(caf::deserializer& source,
                        std::vector<caf::message>& messages) {
  size_t count = 0;
  if (auto problem = source.begin_sequence(count))
    return problem;
  for (messages.clear(); messages.size() < count;)
    if (auto problem = load_checked(source, messages.emplace_back()))
      return problem;
  return source.end_sequence();
}

} // namespace caps
