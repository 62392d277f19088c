"""Imports the user's code, and makes it behave the same in every executor."""
