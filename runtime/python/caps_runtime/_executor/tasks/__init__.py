"""Trains and evaluates a user's PyTorch model for the C++ runtime, in a subprocess (an executor).

A task is the model with its data and loss function. `executor` answers the runtime's requests, and
`training` computes the gradients and optimizer steps.
"""
