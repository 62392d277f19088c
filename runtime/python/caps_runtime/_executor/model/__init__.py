"""Lets one instance of a user's PyTorch model compute for many nodes.

The runtime keeps each node's parameters and buffers as flat vectors. `inventory` finds out which of
the model's values belong in them, `vectors` connects the model to them, and `objective` runs the
forward pass. `checkpoint` saves and loads weights.
"""
