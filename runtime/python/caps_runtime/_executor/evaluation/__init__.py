"""Computes and checks a task's metrics."""
