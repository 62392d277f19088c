"""Starts worker processes and runs their main loop."""
