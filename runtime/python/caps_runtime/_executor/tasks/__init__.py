"""Trains and evaluates a user's PyTorch model for the C++ runtime.

A task is the model with its data and loss function. `executor` answers the runtime's requests, and
the package ``steps`` computes the gradients and optimizer steps.
"""
