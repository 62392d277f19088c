"""Starts the Python subprocesses (executors) that run a user's code for the C++ runtime.

`fork_server` imports PyTorch once and forks executors from that state. Each then answers the
runtime's requests in `request_loop`. A task on a GPU does so within the runtime's process; see
`embedded`.
"""
