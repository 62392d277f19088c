"""Reads and checks a task's datasets, and draws batches from them."""
