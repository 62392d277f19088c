"""Starts executors and runs their main loop."""
