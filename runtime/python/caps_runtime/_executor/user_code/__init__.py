"""Imports the user's code, and makes it behave the same in every subprocess that runs it."""
