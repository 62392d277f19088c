"""Carries messages and tensors between the C++ runtime and its Python subprocesses (executors).

Messages travel over a socket (`channel`), and the modules `*_wire` declare them. Large tensors pass
through shared memory (`heap` and `arena`).
"""
