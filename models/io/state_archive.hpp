// Saves the state of a component as named tensors and restores it, for
// snapshots. The format is safetensors, so that standard tools can inspect it.
// Integers and reals become scalar tensors (I64, F64), and lists and bytes
// become vectors (I64, U8). Undefined tensors are listed in the metadata.

#pragma once

#include "models/io/safetensors.hpp"
#include "models/tensor/state.hpp"

#include <c10/core/Device.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A state visitor that tracks the name prefix of nested components.
class scoped_visitor : public state_visitor {
public:
  void enter(std::string_view name) override;
  void leave() override;

protected:
  /// Returns the fully qualified form of `name`.
  std::string full(std::string_view name) const;

private:
  /// Prefix lengths of the enclosing scopes.
  std::vector<size_t> ends_;
  std::string prefix_;
};

/// Collects visited state. Tensors are not copied, so serialize `contents()`
/// before the component changes them.
class state_writer : public scoped_visitor {
public:
  void tensor(std::string_view name, at::Tensor& value) override;
  void integer(std::string_view name, int64_t& value) override;
  void real(std::string_view name, double& value) override;
  void bytes(std::string_view name, std::string& value) override;
  void integers(std::string_view name, std::vector<int64_t>& value) override;

  /// Everything visited so far.
  virtual tensor_file contents() const;

private:
  tensor_file file_;
  std::vector<std::string> undefined_;
};

/// Whether an entry of `state_writer::contents` was visited as `integers` or
/// `bytes`, and not as a tensor of the same dtype.
bool is_list_or_bytes(const tensor_file& state, const std::string& name,
                      const at::Tensor& value);

/// Restores visited state bit for bit. Tensors are replaced instead of
/// overwritten, so other references to them are unaffected.
///
/// Throws `input_error` if a field is missing or has another dtype or shape,
/// which indicates a different configuration. The component is then partially
/// restored and must be discarded.
class state_reader final : public scoped_visitor {
public:
  /// @param origin name of the archive in errors
  /// @param device device for currently undefined tensors; others keep their
  ///   device
  state_reader(tensor_file contents, std::string origin,
               c10::Device device = at::kCPU);

  void tensor(std::string_view name, at::Tensor& value) override;
  void integer(std::string_view name, int64_t& value) override;
  void real(std::string_view name, double& value) override;
  void bytes(std::string_view name, std::string& value) override;
  void integers(std::string_view name, std::vector<int64_t>& value) override;

  /// From now on, a tensor may replace one of another dtype or shape.
  void accept_any_shape() noexcept { checks_shapes_ = false; }

  /// Throws `input_error` if the archive has fields that were not visited.
  void finish() const;

  /// Skips a field that only earlier versions have written.
  void discard(std::string_view name) { tensors_.erase(full(name)); }

  /// Whether the archive holds unread state of the nested component `name`.
  bool holds_component(std::string_view name) const;

private:
  /// Removes and returns a tensor, checking its dtype and number of dimensions.
  at::Tensor take(const std::string& name, at::ScalarType dtype,
                  int64_t dimensions);
  at::Tensor take(const std::string& name);

  std::map<std::string, at::Tensor> tensors_;
  std::string origin_;
  c10::Device device_;
  bool checks_shapes_ = true;
};

/// Whether `visitor` restores state from an archive.
inline bool is_state_reader(const state_visitor& visitor) {
  return dynamic_cast<const state_reader*>(&visitor) != nullptr;
}

/// Calls `visit` under the prefix `name`, for state that an archive may lack.
/// Restoring from such an archive leaves that state unchanged.
template <class F>
void visit_added(state_visitor& visitor, std::string_view name, F visit) {
  auto reader = dynamic_cast<const state_reader*>(&visitor);
  if (reader != nullptr && !reader->holds_component(name))
    return;
  visitor.enter(name);
  visit();
  visitor.leave();
}

/// Visits a number that archives omit if it is 0.
void visit_unless_zero(state_visitor& visitor, std::string_view name,
                       int64_t& value);

/// Visits numbers with arbitrary names. An empty map is omitted from archives.
/// @throws input_error if the restored names and values do not match
void visit_named_values(state_visitor& visitor, std::string_view name,
                        std::map<std::string, double>& values);

} // namespace caps
