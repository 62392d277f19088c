// Parameter groups, which give different tensors different optimizer settings.

#include "models/optim/parameter_groups.hpp"

#include "messages/base/errors.hpp"
#include "models/optim/per_tensor_optimizer.hpp"

#include <fmt/format.h>

#include <map>
#include <utility>

namespace caps {

namespace {

class grouped_optimizer_factory final : public optimizer_factory {
public:
  grouped_optimizer_factory(std::shared_ptr<optimizer_factory> rest,
                            std::vector<parameter_group> groups)
    : rest_(std::move(rest)), groups_(std::move(groups)) {}

  void describe(option_visitor& visitor) override { rest_->describe(visitor); }

  std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions tensor_options) const override {
    auto rules = rules_by_name(layout->whole_model());
    auto make_one = [&](std::shared_ptr<const parameter_layout> single) {
      auto grouped = rules.find(single->entries().front().name);
      const auto& rule = grouped != rules.end() ? *grouped->second : *rest_;
      return rule.make(std::move(single), tensor_options);
    };
    // The other rates are multiples of this one, so it must not be 0.
    auto base_rate = rest_->make(layout, tensor_options)->learning_rate();
    for (const auto& group : groups_)
      if (base_rate == 0)
        base_rate = group.rule->make(layout, tensor_options)->learning_rate();
    return std::make_unique<per_tensor_optimizer>(std::move(layout), base_rate,
                                                  make_one);
  }

private:
  /// Returns the rules of the tensors that belong to a group.
  std::map<std::string, const optimizer_factory*>
  rules_by_name(const parameter_layout& model) const {
    std::map<std::string, const optimizer_factory*> result;
    for (size_t i = 0; i < groups_.size(); ++i) {
      auto key = fmt::format("optimizer.groups[{}]", i);
      auto before = result.size();
      for (const auto& pattern : groups_[i].patterns)
        for (auto index : model.matching(pattern, key))
          result.emplace(model.entries()[index].name, groups_[i].rule.get());
      if (result.size() == before)
        throw input_error(
          fmt::format("{}: earlier groups take all its parameters; put it "
                      "before them",
                      key));
    }
    return result;
  }

  std::shared_ptr<optimizer_factory> rest_;
  std::vector<parameter_group> groups_;
};

} // namespace

std::shared_ptr<optimizer_factory>
with_parameter_groups(std::shared_ptr<optimizer_factory> rest,
                      std::vector<parameter_group> groups) {
  return std::make_shared<grouped_optimizer_factory>(std::move(rest),
                                                     std::move(groups));
}

} // namespace caps
