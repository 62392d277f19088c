"""Computes the metrics of a user's model, such as accuracy, and checks them before training."""
