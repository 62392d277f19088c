// Builds the registries in which a scenario's names of protocols, models,
// datasets and so on are looked up, before any plugin adds to them. Also
// enables protocols and compressors that are written in Python.

#include "runtime/engine/planning/built_in_components.hpp"

#include "models/compression/external_compressor.hpp"
#include "runtime/bridge/programs/program_factory.hpp"
#include "runtime/bridge/protocols/python_compressor.hpp"
#include "runtime/bridge/protocols/python_protocol.hpp"

namespace caps {

namespace {

template <class Factory>
auto shared(registry<Factory> entries) {
  return std::make_shared<registry<Factory>>(std::move(entries));
}

} // namespace

components built_in_components() {
  components result;
  result.topologies = shared(built_in_topologies());
  result.exchange_schedules = shared(built_in_exchange_schedules());
  result.datasets = shared(built_in_datasets());
  result.partitions = shared(built_in_partitions());
  result.models = shared(built_in_nets());
  result.optimizers = shared(built_in_optimizers());
  result.schedules = shared(built_in_schedules());
  result.protocols = shared(built_in_protocols());
  add_program_protocols(*result.protocols);
  result.load_python_protocol = with_python_protocol;
  external_compressors python;
  python.stateless.add(
    {"python", "your own, written in Python", python_compressor});
  add_external_compressors("python", python);
  return result;
}

} // namespace caps
