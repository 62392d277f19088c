// Loads a protocol that is written in Python as a `protocol_factory`. A Python
// subprocess imports the class, whose base class or `group` (its `kind`)
// selects the C++ adapter. The digest is the SHA-256 of its code, which a
// scenario may pin.

#include "runtime/bridge/protocols/python_protocol.hpp"

#include "runtime/bridge/protocols/python_algorithms.hpp"
#include "runtime/bridge/protocols/role_class.hpp"

namespace caps {

namespace {

std::unique_ptr<protocol_factory>
make_factory(std::unique_ptr<protocol_class> code) {
  auto kind = code->description().kind;
  if (kind == "peer")
    return make_python_peer(std::move(code));
  if (kind == "federated")
    return make_python_federated(std::move(code));
  auto make = kind == "ring"      ? make_python_ring
              : kind == "servers" ? make_python_servers
              : kind == "clients" ? make_python_clients
                                  : make_python_neighbors;
  return make(role_class{std::move(code)});
}

} // namespace

components with_python_protocol(components components,
                                const python_protocol_source& source) {
  auto executor = protocol_executor::of(source.entry_point, source.timeout);
  auto digest = executor->description().digest;
  require_digest(source, digest, "python_digest");
  if (executor->description().kind == "compressor")
    throw input_error("the class is a compressor; set protocol.compressor = "
                      "\"python\" and name it in protocol.compressor_class");
  python_protocol_source defaults{source.entry_point, digest};
  // Copy the registry, because the caller's components still share it.
  components.protocols
    = std::make_shared<registry<protocol_factory>>(*components.protocols);
  components.protocols->add(
    {entry_point_name(source.entry_point), "written in Python", [=] {
       return make_factory(
         std::make_unique<protocol_class>(executor, defaults));
     }});
  return components;
}

} // namespace caps
