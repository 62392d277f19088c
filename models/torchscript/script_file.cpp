#include "models/torchscript/script_file.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>
#include <torch/csrc/jit/serialization/import.h>

#include <functional>
#include <map>
#include <sstream>

namespace caps {

namespace {

/// Numbers of a tensor in the memory that it may share with others.
struct script_range {
  size_t place;
  const char* begin;
  const char* end;
  std::vector<int64_t> sizes;
  std::vector<int64_t> strides;
};

script_range range_of(const at::Tensor& x, size_t place) {
  auto begin = static_cast<const char*>(x.data_ptr());
  int64_t last = 0;
  for (int64_t i = 0; i < x.dim(); ++i)
    last += (x.size(i) - 1) * x.stride(i);
  auto bytes = x.numel() == 0 ? 0 : (last + 1) * x.element_size();
  return {place, begin, begin + bytes, x.sizes().vec(), x.strides().vec()};
}

/// Sorts the tensors of a module, one after the other.
class script_sorter {
public:
  explicit script_sorter(script_file& to) : to_(to) {}

  void add(std::vector<script_file::entry>& list, size_t before,
           const std::string& name, const at::Tensor& value) {
    auto own = range_of(value, before + list.size());
    if (own.begin == own.end) {
      list.push_back({name, value});
      to_.places.emplace(value.unsafeGetTensorImpl(), own.place);
      return;
    }
    // The first that ends behind the beginning of this one.
    auto other = known_.upper_bound(own.begin);
    if (other == known_.end() || other->second.begin >= own.end) {
      list.push_back({name, value});
      known_.emplace(own.end, own);
    } else if (is_same(other->second, own)) {
      own.place = other->second.place;
    } else {
      throw input_error(fmt::format(
        "{}: '{}' shares some of its numbers with '{}'; only whole tensors of "
        "the same shape can be shared",
        to_.origin, name, name_at(other->second.place)));
    }
    to_.places.emplace(value.unsafeGetTensorImpl(), own.place);
  }

private:
  static bool is_same(const script_range& a, const script_range& b) {
    return a.begin == b.begin && a.sizes == b.sizes && a.strides == b.strides;
  }

  const std::string& name_at(size_t place) const {
    auto count = to_.parameters.size();
    return place < count ? to_.parameters[place].name
                         : to_.buffers[place - count].name;
  }

  script_file& to_;
  /// By their ends.
  std::map<const char*, script_range, std::less<>> known_;
};

torch::jit::Module load_script(const std::string& bytes,
                               const std::string& origin) {
  constexpr auto advice
    = "expected what torch.jit.script(net).save(...) or torch.jit.trace writes";
  if (bytes.empty())
    throw input_error(fmt::format("{}: cannot be read, or is empty", origin));
  try {
    std::istringstream in{bytes};
    return torch::jit::load(in, at::kCPU);
  } catch (const std::exception& e) {
    auto cause = first_cause(e);
    if (cause.find("Unknown type name") != std::string::npos)
      throw input_error(
        fmt::format("{}: is made with a class that this program "
                    "does not know: {}",
                    origin, cause));
    throw input_error(fmt::format("{}: is no TorchScript module ({}); {}",
                                  origin, cause, advice));
  }
}

} // namespace

std::string first_cause(const std::exception& e) {
  // An error in a script ends with its cause; others begin with it, and frames
  // of the program follow.
  std::istringstream lines{e.what()};
  std::string first;
  std::string raised;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("Exception raised from")
        || line.starts_with("frame #"))
      break;
    if (first.empty())
      first = line;
    if (auto at = line.find("Error: ");
        at != std::string::npos && line.find(' ') > at)
      raised = line.substr(at + 7);
  }
  return raised.empty() ? first : raised;
}

script_file read_script(const std::string& bytes, const std::string& origin) {
  script_file result;
  result.origin = origin;
  result.module = load_script(bytes, origin);
  script_sorter sorter{result};
  for (const auto& x : result.module.named_parameters())
    if (x.value.requires_grad() && x.value.is_floating_point())
      sorter.add(result.parameters, 0, x.name, x.value);
  if (result.parameters.empty())
    throw input_error(fmt::format("{}: has no parameters to train", origin));
  for (const auto& x : result.module.named_buffers())
    if (x.value.defined() && x.value.is_floating_point())
      sorter.add(result.buffers, result.parameters.size(), x.name, x.value);
  return result;
}

} // namespace caps
