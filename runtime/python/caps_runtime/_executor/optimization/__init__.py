"""Runs a user's torch.optim optimizers and learning rate schedulers for many nodes.

The runtime keeps each node's optimizer state, such as its momentum, and passes it to this Python
process for a step. Start reading at `shared_optimizers`.
"""
