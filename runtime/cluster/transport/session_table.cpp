#include "runtime/cluster/transport/session_table.hpp"

namespace caps {

session_table::response session_table::respond(const connection_request& x) {
  if (!x.subject)
    return {decide_(x).reply};
  std::erase_if(sessions_,
                [](const auto& entry) { return entry.second.session.ended(); });
  std::pair key{fingerprint_of(x.certificate.get()),
                x.request.value("session", "")};
  if (auto i = sessions_.find(key); i != sessions_.end())
    return i->second;
  if (x.request.contains("resume"))
    return {refused("unknown session").reply};
  auto expiry = x.request.value("expires", true) ? session_expiry::timeout
                                                 : session_expiry::never;
  auto decision = decide_(x);
  if (!decision.take)
    return {std::move(decision.reply), decision.session};
  auto stream = std::make_unique<session_stream>(
    session_settings{x.subject->name, expiry, {}, x.address});
  decision.reply["session"] = true;
  response result{std::move(decision.reply), stream->session()};
  decision.take(std::move(stream));
  return sessions_[key] = result;
}

} // namespace caps
