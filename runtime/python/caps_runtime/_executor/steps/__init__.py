"""Computes the gradient of a step, and takes local steps on an executor's model."""
