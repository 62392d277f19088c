"""A task's model: its values, its forward pass and its checkpoints."""
