// Passes the result of a completed operation to a protocol's handler, as the
// C++ type that the handler takes.

#pragma once

#include "actors/protocols/core/handler_table.hpp"
#include "actors/protocols/core/incoming.hpp"

#include <bit>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace caps {

class role;

namespace typed {

// -- results ------------------------------------------------------------------

/// Specialized with `read(const event&)` for each result of an operation.
template <class T>
struct result_reader {};

template <class T>
concept operation_result = requires { &result_reader<T>::read; };

/// Whether an operation has ended without a usable message.
bool lacks_reply(struct_fields fields, const event& result);

/// @throws error if `lacks_reply`
void require_reply(struct_fields fields, const event& result);

template <>
struct result_reader<batch_totals> {
  static const batch_totals& read(const event& result) {
    return result.batches;
  }
};

template <class M>
struct result_reader<incoming<M>> {
  static incoming<M> read(const event& result) {
    require_reply(fields_of<M>, result);
    return incoming<M>{result, result.request};
  }
};

template <class M>
struct result_reader<std::optional<incoming<M>>> {
  static std::optional<incoming<M>> read(const event& result) {
    if (lacks_reply(fields_of<M>, result))
      return std::nullopt;
    return incoming<M>{result, result.request};
  }
};

template <class M>
struct result_reader<gathered<M>> {
  static gathered<M> read(const event& result) {
    gathered<M> all{.missing = result.missing, .batches = result.batches};
    all.received.reserve(result.received.size());
    for (const auto& source : result.received)
      if (is_declined(fields_of<M>, source.values))
        all.declined.push_back(source.from);
      else
        all.received.emplace_back(source);
    return all;
  }
};

// -- parameters ---------------------------------------------------------------

/// The parameters of a continuation: a result, unless it is void, and the kept
/// values. These are named by their position, or by the fields of one struct.
template <class Result, class... Kept>
struct parameter_list {
  static constexpr bool keeps_struct
    = sizeof...(Kept) == 1 && (message_struct<Kept> && ...);

  static_assert(keeps_struct || (field_value<Kept> && ...),
                "a continuation takes the result of its operation, and then "
                "one message struct or values that could be its fields");

  template <class Offered>
  static constexpr bool accepts
    = std::is_void_v<Result> || std::same_as<Result, Offered>
      || std::same_as<Result, std::optional<Offered>>;

  static named_values keep(const Kept&... kept) {
    if constexpr (keeps_struct) {
      return to_fields(kept...);
    } else {
      named_values values;
      [[maybe_unused]] size_t position = 0;
      (write_field(values, std::to_string(position++), kept), ...);
      return values;
    }
  }

  template <class T>
  static T kept_at(size_t position, const named_values& values) {
    T value{};
    if constexpr (keeps_struct)
      read_struct(fields_of<T>, &value, values);
    else
      read_field(values, std::to_string(position), value);
    return value;
  }

  template <class Role, class F>
  static void call(Role& self, F Role::* function, const event& cause) {
    [&]<size_t... I>(std::index_sequence<I...>) {
      if constexpr (std::is_void_v<Result>)
        (self.*function)(kept_at<Kept>(I, cause.kept)...);
      else
        (self.*function)(result_reader<Result>::read(cause),
                         kept_at<Kept>(I, cause.kept)...);
    }(std::index_sequence_for<Kept...>{});
  }
};

template <class... Kept>
struct split_parameters : parameter_list<void, Kept...> {};

template <operation_result Result, class... Kept>
struct split_parameters<Result, Kept...> : parameter_list<Result, Kept...> {};

template <class F>
struct parameters_of {
  static_assert(std::is_void_v<F>,
                "a continuation is a member function that returns void");
};

template <class... Ts, bool Noexcept>
struct parameters_of<void(Ts...) noexcept(Noexcept)>
  : split_parameters<std::remove_cvref_t<Ts>...> {};

template <class... Ts, bool Noexcept>
struct parameters_of<void(Ts...) const noexcept(Noexcept)>
  : parameters_of<void(Ts...)> {};

// -- member functions ---------------------------------------------------------

template <class Role, class F>
member_key key_of(F Role::* function) {
  static_assert(std::is_base_of_v<role, Role>,
                "a continuation is a member function of the role");
  if (function == nullptr)
    return {};
  return std::bit_cast<member_key>(static_cast<F role::*>(function));
}

/// Returns the compiler's name of this instance, which includes `Function`.
template <auto Function>
const char* signature_with() {
  return __PRETTY_FUNCTION__;
}

/// Returns "update" for `signature_with<&walker::update>()`.
std::string function_name_in(std::string_view signature);

} // namespace typed

/// The member function that runs when an operation completes, and the values
/// that are kept for it until then. `role::declare` must have declared it.
///
///     gradient(&walker::update);           // void update(const batch_totals&)
///     after(1s, {&walker::retry, hops_});  // void retry(int64_t hops)
///
/// The function takes the `Result` first, or leaves it out. It may keep values
/// that are a `field_value` each, or one `message_struct`. Snapshots include
/// them, which they could not do for the captures of a lambda.
template <class Result>
struct continuation_for : member_continuation {
  /// Nothing continues.
  continuation_for() = default;

  // NOLINTBEGIN(google-explicit-constructor): a function is a continuation.
  template <class Role, class F>
  continuation_for(F Role::* function, std::source_location caller
                                       = std::source_location::current())
    : member_continuation{typed::key_of(function), checked<F>(), caller} {}
  // NOLINTEND(google-explicit-constructor)

  template <class Role, class F, class First, class... Rest>
  continuation_for(F Role::* function, const First& first, const Rest&... rest)
    : member_continuation{typed::key_of(function), checked<F>(first, rest...)} {
  }

private:
  template <class F, class... Kept>
  static named_values checked(const Kept&... values) {
    using parameters = typed::parameters_of<F>;
    static_assert(parameters::template accepts<Result>,
                  "the continuation takes another result than this operation "
                  "has; see Result above");
    constexpr auto fits = requires { parameters::keep(values...); };
    static_assert(
      fits,
      "the continuation must take the operation's Result, if it needs it, and "
      "then exactly the values in {&my_role::function, values...}");
    if constexpr (fits)
      return parameters::keep(values...);
    else
      return {};
  }
};

/// A declared member function that is called without kept values.
template <class Result>
struct handler_for : continuation_for<Result> {
  handler_for() = default;

  // NOLINTBEGIN(google-explicit-constructor): a function is a handler.
  template <class Role, class F>
  handler_for(F Role::* function,
              std::source_location caller = std::source_location::current())
    : continuation_for<Result>(function, caller) {}
  // NOLINTEND(google-explicit-constructor)
};

/// Continuations that get messages. `M` follows from the other arguments.
template <class M>
using then_incoming = std::type_identity_t<continuation_for<incoming<M>>>;

template <class M>
using then_gathered = std::type_identity_t<continuation_for<gathered<M>>>;

namespace typed {

template <class M>
struct reply_type {
  static_assert(request_struct<M>,
                "a request is a CAPS_MESSAGE whose struct names that of its "
                "reply: using reply = ...;");
  using type = no_fields;
};

template <request_struct M>
struct reply_type<M> {
  using type = typename M::reply;
};

} // namespace typed

template <class M>
using reply_to = typename typed::reply_type<M>::type;

} // namespace caps
