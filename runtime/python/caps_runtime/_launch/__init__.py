"""Runs an unmodified torch.distributed script or Flower app, for `caps_runtime launch`.

In this package, "the program" is the user's script or app. It computes real values in a Python
process, while its communication and its clocks go through a simulated node in the runtime
(runtime/bridge/programs/program_role.hpp).

Start reading at `rank` for scripts, or at `flower` for Flower. Both install the `patches`, which
redirect calls of Python and PyTorch to a `node.Node`. The rules for users are in
runtime/docs/reference/launch_rules.md.
"""
