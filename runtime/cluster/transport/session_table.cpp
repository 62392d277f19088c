// The sessions that a listener has accepted. A session is a byte stream that
// outlives its TCP connection; the client that opened it can resume it on a new
// one. The listener's owner supplies `decide_`, which accepts a new session by
// setting `take`, the function that receives the stream.

#include "runtime/cluster/transport/session_table.hpp"

namespace caps {

connection_decision session_table::respond(const connection_request& request) {
  // A client without a certificate can get a reply, but never a session.
  if (!request.subject)
    return {decide_(request).reply};
  std::erase_if(sessions_,
                [](const auto& entry) { return entry.second.session.ended(); });
  // A known session gets its original response again, so that a repeated
  // request is not admitted twice.
  std::pair key{fingerprint_of(request.certificate.get()),
                request.request.value("session", "")};
  if (auto i = sessions_.find(key); i != sessions_.end())
    return i->second;
  if (request.request.contains("resume"))
    return refused("unknown session");
  auto expiry = request.request.value("expires", true) ? session_expiry::timeout
                                                       : session_expiry::never;
  auto decision = decide_(request);
  auto take = std::exchange(decision.take, {});
  if (!take)
    return decision;
  auto stream = std::make_unique<session_stream>(
    session_settings{request.subject->name, expiry, {}, request.address});
  decision.reply["session"] = true;
  decision.session = stream->session();
  take(std::move(stream));
  return sessions_[key] = decision;
}

} // namespace caps
