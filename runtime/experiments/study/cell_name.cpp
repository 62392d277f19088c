#include "runtime/experiments/study/cell_name.hpp"

#include "messages/base/safe_paths.hpp"
#include "runtime/experiments/study/study.hpp"

#include <cctype>
#include <string_view>

namespace caps {

std::string slugify(const std::string& name) {
  std::string result;
  for (auto c : name) {
    auto x = static_cast<unsigned char>(c);
    if (std::isalnum(x) != 0 || c == '.')
      result += static_cast<char>(std::tolower(x));
    else if (!result.empty() && result.back() != '-')
      result += '-';
  }
  while (!result.empty() && result.back() == '-')
    result.pop_back();
  return is_plain_name(result) ? result : "-";
}

bool study_cell::name_matches(const std::string& text) const {
  std::string words;
  for (auto rest = std::string_view{text};;) {
    auto end = rest.find('/');
    if (auto word = std::string{rest.substr(0, end)};
        word.find_first_not_of(' ') != word.npos)
      words += slugify(word);
    if (end == rest.npos)
      break;
    words += '/';
    rest.remove_prefix(end + 1);
  }
  return name.find(words) != std::string::npos;
}

} // namespace caps
