"""Patches the Python processes that a launched script starts, such as a data loader's workers.

This directory is on their PYTHONPATH, so a new interpreter imports `sitecustomize` at startup.
"""
