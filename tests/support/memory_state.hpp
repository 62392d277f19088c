#pragma once

#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <map>
#include <string>
#include <variant>
#include <vector>

namespace caps::test {

/// Saves and restores a component's state in memory through `visit_state`.
class memory_state {
public:
  template <class Component>
  void save(Component& component) {
    visitor x{*this, true};
    component.visit_state(x);
  }

  template <class Component>
  void load(Component& component) {
    visitor x{*this, false};
    component.visit_state(x);
  }

private:
  using value = std::variant<at::Tensor, int64_t, double, std::string,
                             std::vector<int64_t>>;

  class visitor : public state_visitor {
  public:
    visitor(memory_state& state, bool saving)
      : state_(state), saving_(saving) {}

    void tensor(std::string_view name, at::Tensor& field) override {
      if (saving_)
        state_.values_[key(name)] = field.defined() ? field.clone() : field;
      else if (auto saved = std::get<at::Tensor>(state_.values_.at(key(name)));
               saved.defined())
        field = saved.clone();
      else
        field = at::Tensor{};
    }

    void integer(std::string_view name, int64_t& field) override {
      visit(name, field);
    }

    void real(std::string_view name, double& field) override {
      visit(name, field);
    }

    void bytes(std::string_view name, std::string& field) override {
      visit(name, field);
    }

    void integers(std::string_view name, std::vector<int64_t>& field) override {
      visit(name, field);
    }

    void enter(std::string_view name) override {
      path_.push_back(std::string{name} + ".");
    }

    void leave() override { path_.pop_back(); }

  private:
    std::string key(std::string_view name) const {
      std::string result;
      for (const auto& part : path_)
        result += part;
      return result += name;
    }

    template <class T>
    void visit(std::string_view name, T& field) {
      if (saving_)
        state_.values_[key(name)] = field;
      else
        field = std::get<T>(state_.values_.at(key(name)));
    }

    memory_state& state_;
    bool saving_;
    std::vector<std::string> path_;
  };

  std::map<std::string, value> values_;
};

} // namespace caps::test
