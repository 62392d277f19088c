"""How messages and tensors pass between the runtime and an executor."""
