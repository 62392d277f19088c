#include "models/torchscript/script_lowering.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>
#include <torch/csrc/jit/api/function_impl.h>
#include <torch/csrc/jit/ir/constants.h>
#include <torch/csrc/jit/passes/constant_propagation.h>
#include <torch/csrc/jit/passes/dead_code_elimination.h>
#include <torch/csrc/jit/passes/inliner.h>

#include <algorithm>
#include <map>
#include <optional>

namespace caps {

namespace {

using torch::jit::Block;
using torch::jit::Graph;
using torch::jit::IValue;
using torch::jit::Node;
using torch::jit::Value;
using torch::jit::WithInsertPoint;
namespace attr = torch::jit::attr;
namespace prim = torch::jit::prim;

/// Calls `f` for each node of a block and of those in it, in their order; `f`
/// may destroy the node.
template <class F>
void for_each_node(Block* block, F&& f) {
  for (auto i = block->nodes().begin(); i != block->nodes().end();) {
    auto node = *i++;
    for (auto inner : node->blocks())
      for_each_node(inner, f);
    f(node);
  }
}

/// Whether a node writes into its argument number `place`.
bool writes_to(const Node& node, size_t place) {
  auto schema = node.maybeSchema();
  if (schema == nullptr || place >= schema->arguments().size())
    return false;
  auto alias = schema->arguments()[place].alias_info();
  return alias != nullptr && alias->isWrite();
}

/// The input of a node that says whether it trains, if it is a constant;
/// tracing leaves one behind. Normalization without statistics of its own takes
/// those of the batch in any case.
std::optional<size_t> traced_mode_of(const Node& node) {
  auto schema = node.maybeSchema();
  if (schema == nullptr)
    return std::nullopt;
  if (auto statistics = schema->argumentIndexWithName("running_mean"))
    if (node.input(static_cast<size_t>(*statistics))->mustBeNone())
      return std::nullopt;
  for (auto name : {"training", "train", "use_input_stats"})
    if (auto place = schema->argumentIndexWithName(name))
      if (node.input(static_cast<size_t>(*place))->node()->kind()
          == prim::Constant)
        return static_cast<size_t>(*place);
  return std::nullopt;
}

class script_lowerer {
public:
  script_lowerer(const script_file& file, bool training)
    : file_(file), training_(training) {
    auto& function = torch::jit::toGraphFunction(
      file.module.get_method("forward").function());
    result_.graph = function.graph()->copy();
    torch::jit::Inline(*result_.graph);
  }

  lowered_script lower() {
    set_mode();
    add_arguments();
    replace_attributes(result_.graph->block());
    drop_objects();
    write_back();
    drop_counters();
    torch::jit::ConstantPropagation(result_.graph);
    torch::jit::EliminateDeadCode(result_.graph);
    check_states();
    result_.graph->eraseInput(0);
    return std::move(result_);
  }

private:
  struct object {
    torch::jit::ObjectPtr value;
    /// "layer1.0."
    std::string prefix;
  };

  Graph& graph() { return *result_.graph; }

  /// Says whether it trains wherever the script asks, which leaves one of two
  /// branches.
  void set_mode() {
    for_each_node(graph().block(), [&](Node* node) {
      WithInsertPoint here{node};
      if (node->kind() == prim::GetAttr && node->s(attr::name) == "training"
          && node->output()->type()->kind() == c10::TypeKind::BoolType) {
        node->output()->replaceAllUsesWith(graph().insertConstant(training_));
        node->destroy();
      } else if (auto place = traced_mode_of(*node)) {
        node->replaceInput(*place, graph().insertConstant(training_));
      }
    });
    torch::jit::ConstantPropagation(result_.graph);
  }

  void add_arguments() {
    const auto& schema
      = file_.module.get_method("forward").function().getSchema();
    auto inputs = graph().inputs().size();
    if (inputs < 2)
      throw input_error(
        fmt::format("{}: forward takes no batch", file_.origin));
    WithInsertPoint here{*graph().nodes().begin()};
    for (; inputs > 2; --inputs) {
      const auto& own = schema.arguments().at(inputs - 1);
      if (!own.default_value())
        throw input_error(
          fmt::format("{}: forward takes '{}' besides the batch; "
                      "expected one tensor",
                      file_.origin, own.name()));
      graph().inputs()[inputs - 1]->replaceAllUsesWith(
        graph().insertConstant(*own.default_value()));
      graph().eraseInput(inputs - 1);
    }
    result_.generator = graph().addInput("generator");
    result_.generator->setType(c10::GeneratorType::get());
    auto count = file_.parameters.size() + file_.buffers.size();
    for (size_t i = 0; i < count; ++i)
      tensors_.push_back(graph().addInput()->setType(c10::TensorType::get()));
    objects_[graph().inputs()[0]] = {file_.module._ivalue(), ""};
  }

  void replace_attributes(Block* block) {
    for (auto i = block->nodes().begin(); i != block->nodes().end();) {
      auto node = *i++;
      if (node->kind() == prim::GetAttr)
        get(node);
      else if (node->kind() == prim::SetAttr)
        set(node);
      else if (node->kind() == prim::Constant
               && node->output()->type()->isSubtypeOf(*c10::TensorType::get())
               && node->hasAttribute(attr::value))
        replace(node, constant(node->t(attr::value)));
      for (auto inner : node->blocks())
        replace_attributes(inner);
    }
  }

  void replace(Node* node, Value* by) {
    node->output()->replaceAllUsesWith(by);
    done_.push_back(node);
  }

  void get(Node* node) {
    auto owner = objects_.find(node->input());
    if (owner == objects_.end())
      return; // of an object that the script makes itself
    const auto& name = node->s(attr::name);
    auto path = owner->second.prefix + name;
    if (auto changed = changed_.find(path); changed != changed_.end()) {
      replace(node, changed->second);
      return;
    }
    auto value = owner->second.value->getAttr(name);
    if (value.isObject()) {
      objects_[node->output()] = {value.toObject(), path + "."};
      done_.push_back(node);
    } else if (value.isTensor() && value.toTensor().defined()) {
      replace(node, argument(value.toTensor(), path));
    } else {
      WithInsertPoint here{node};
      auto known = torch::jit::tryInsertConstant(graph(), value);
      if (!known)
        refuse_script(file_, *node,
                      fmt::format("'{}' is {}, which no net here can hold",
                                  path, node->output()->type()->repr_str()));
      replace(node, *known);
    }
  }

  void set(Node* node) {
    auto owner = objects_.find(node->input(0));
    if (owner == objects_.end())
      return;
    auto path = owner->second.prefix + node->s(attr::name);
    auto value = owner->second.value->getAttr(node->s(attr::name));
    if (node->owningBlock() != graph().block())
      refuse_script(file_, *node,
                    fmt::format("sets '{}' under a condition or in a loop; "
                                "write into it in place",
                                path));
    if (!value.isTensor())
      refuse_script(
        file_, *node,
        fmt::format("keeps a state in '{}', which is no tensor", path));
    argument(value.toTensor(), path);
    changed_[path] = node->input(1);
    done_.push_back(node);
  }

  /// The argument that stands for a tensor of the module.
  Value* argument(const at::Tensor& x, const std::string& path) {
    auto known = file_.places.find(x.unsafeGetTensorImpl());
    if (known != file_.places.end()) {
      auto result = tensors_[known->second];
      state_of_[path] = result;
      return result;
    }
    auto result = constant(x);
    state_of_[path] = result;
    if (!is_constant(result))
      constants_.emplace_back(path, result);
    return result;
  }

  bool is_constant(const Value* x) const {
    return std::ranges::any_of(constants_,
                               [&](const auto& y) { return y.second == x; });
  }

  Value* constant(const at::Tensor& x) {
    auto [known, is_new]
      = constant_of_.emplace(x.unsafeGetTensorImpl(), nullptr);
    if (is_new) {
      result_.constants.push_back(x.detach());
      known->second = graph().addInput()->setType(c10::TensorType::get());
    }
    return known->second;
  }

  /// Nothing may be left of the module itself.
  void drop_objects() {
    for (auto i = done_.rbegin(); i != done_.rend(); ++i) {
      for (auto output : (*i)->outputs())
        for (const auto& use : output->uses())
          refuse_script(file_, *use.user,
                        fmt::format("hands '{}' to {}, which no net here can",
                                    objects_.at(output).prefix,
                                    use.user->kind().toDisplayString()));
      (*i)->destroy();
    }
    for (const auto& use : graph().inputs()[0]->uses())
      refuse_script(file_, *use.user,
                    fmt::format("hands itself to {}, which no net here can",
                                use.user->kind().toDisplayString()));
  }

  /// What was set becomes the content of the buffer when all is done.
  void write_back() {
    if (!training_)
      return;
    WithInsertPoint here{graph().return_node()};
    for (const auto& [path, value] : changed_) {
      auto target = state_of_.at(path);
      if (is_constant(target))
        continue; // see check_states
      auto plain = graph().insert(torch::jit::aten::detach, {value});
      graph().insert(torch::jit::aten::copy_, {target, plain});
    }
  }

  /// Counts that nobody reads, as batch normalization has them, are not kept.
  void drop_counters() {
    for (const auto& [path, value] : constants_) {
      auto is_writer
        = [](const torch::jit::Use& x) { return writes_to(*x.user, x.offset); };
      auto uses = value->uses();
      if (std::ranges::none_of(uses, is_writer))
        continue;
      for (const auto& x : uses)
        if (!is_writer(x) || x.user->hasUses())
          refuse_script(
            file_, *x.user,
            fmt::format("computes with '{}', which it changes; only "
                        "floating-point buffers keep what is "
                        "written to them",
                        path));
      for (const auto& x : uses)
        x.user->destroy();
    }
  }

  /// @pre what nobody needs is gone
  void check_states() {
    for (const auto& [path, value] : changed_)
      if (auto state = state_of_.at(path);
          is_constant(state) && state->hasUses())
        refuse_script(file_, *state->uses()[0].user,
                      fmt::format("computes with '{}', which it changes; only "
                                  "floating-point buffers keep what is written "
                                  "to them",
                                  path));
  }

  const script_file& file_;
  bool training_;
  lowered_script result_;
  /// Parameters, then buffers.
  std::vector<Value*> tensors_;
  std::map<Value*, object> objects_;
  std::map<const at::TensorImpl*, Value*> constant_of_;
  /// Names of tensors that are neither parameters nor buffers.
  std::vector<std::pair<std::string, Value*>> constants_;
  std::map<std::string, Value*> state_of_;
  /// Attributes that the script has set so far.
  std::map<std::string, Value*> changed_;
  /// Nodes without use, to be destroyed from the last to the first.
  std::vector<Node*> done_;
};

} // namespace

lowered_script lower_script(const script_file& file, bool training) {
  return script_lowerer{file, training}.lower();
}

void refuse_script(const script_file& file, const Node& node,
                   const std::string& what) {
  auto range = node.sourceRange();
  // The file holds a translation; what it was made from says more.
  if (auto source = range.findSourceRangeThatGenerated())
    range = *source;
  auto place = range.file_line_col();
  if (!place)
    throw input_error(fmt::format("{}: {}", file.origin, what));
  throw input_error(fmt::format("{}: {}:{}: {}", file.origin,
                                std::get<0>(*place), std::get<1>(*place),
                                what));
}

} // namespace caps
