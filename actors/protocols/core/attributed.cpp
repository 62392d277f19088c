// Prefixes an exception from a protocol's code with the protocol's name and the
// function that raised it, so that the user can find the fault. If such calls
// nest, only the innermost function is named.

#include "actors/protocols/core/attributed.hpp"

#include "messages/base/errors.hpp"

#include <c10/util/Exception.h>

#include <fmt/format.h>

namespace caps {

namespace {

/// An error that already names the innermost function.
struct attributed_error : error {
  using error::error;
};

} // namespace

void rethrow_attributed(std::string_view protocol, std::string_view function) {
  auto text = [&](std::string_view what) {
    return fmt::format("protocol '{}', in {}: {}", protocol, function, what);
  };
  try {
    throw;
  } catch (const attributed_error&) {
    throw;
  } catch (const error& e) {
    throw attributed_error(text(e.what()), e.code());
  } catch (const c10::Error& e) {
    throw attributed_error(text(e.what_without_backtrace()));
  } catch (const std::exception& e) {
    throw attributed_error(text(e.what()));
  } catch (...) {
    throw attributed_error(text("an exception of unknown type"));
  }
}

} // namespace caps
