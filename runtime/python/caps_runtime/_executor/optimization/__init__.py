"""Runs a task's optimizers and schedulers with the state of a node."""
