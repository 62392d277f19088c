"""Reads and checks a user's PyTorch datasets, and draws batches from them."""
