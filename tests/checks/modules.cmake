# The modules of each layer, lowest first. A module may include only the modules
# before it, so the include graph has no cycles.

set(modules_models
  tensor kernels io nets data optim mixing rules compression training)

set(modules_actors
  network clock links compute observation node membership evaluation
  coordination
  protocols/core
  protocols/groups/neighbors protocols/groups/ring protocols/groups/servers
  protocols/groups/clients protocols/groups protocols/presets
  protocols/gossip protocols/allreduce
  protocols/primal_dual protocols/server
  protocols/local_update protocols/sparse protocols/federated protocols)

set(modules_runtime
  os
  scenario/topology scenario/plugin scenario
  bridge/transport bridge/tasks bridge/protocols bridge/programs
  engine/planning engine/snapshots engine/execution
  recording/format recording/store recording/debugger recording/merge
  recording/replay
  cluster/pki cluster/transport cluster/election cluster/control cluster/hosts
  reporting/outputs reporting/http reporting/metrics reporting/tensorboard
  reporting/timing reporting/report reporting/landscape reporting/viewer
  run
  experiments/calibration experiments/analysis
  experiments/study experiments/chaos experiments/conformance
  experiments/scaffold experiments/download
  cli)
