// Plugin for a simulated device whose memory the host cannot access. Select it
// with --set model.device=privateuseone to run as on a GPU.

#include "runtime/scenario/plugin/plugin.hpp"

CAPS_PLUGIN([](caps::plugin_registrar&) {})
