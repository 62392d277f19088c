"""How messages and tensors pass between the program and an executor."""
