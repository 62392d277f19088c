#include "runtime/bridge/python_protocol.hpp"

#include "runtime/bridge/python_algorithms.hpp"

#include <fmt/format.h>

namespace caps {

components with_python_protocol(components components,
                                const python_protocol_source& source) {
  auto worker = protocol_worker::of(source.entry_point, source.timeout);
  auto digest = worker->description().at("digest").get<std::string>();
  if (!source.digest.empty() && source.digest != digest)
    throw input_error(fmt::format(
      "{}: the code does not match the scenario: its SHA-256, with the modules "
      "that it imports from its directory, is {}, but protocol.python_digest "
      "is {}",
      source.entry_point, digest, source.digest));
  python_protocol_source defaults{source.entry_point, digest};
  components.protocols
    = std::make_shared<registry<protocol_factory>>(*components.protocols);
  components.protocols->add(
    {entry_point_name(source.entry_point), "written in Python", [=] {
       auto code = std::make_unique<protocol_class>(worker, defaults);
       return worker->description().at("kind") == "peer"
                ? make_python_peer(std::move(code))
                : make_python_federated(std::move(code));
     }});
  return components;
}

} // namespace caps
