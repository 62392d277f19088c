"""The executor of a task: its requests, gradients and local steps."""
