"""Runs the steps of several nodes side by side on one GPU, as CUDA graphs.

A small model cannot fill a GPU, and its step is limited by Python and by kernel launches. A graph
replays the kernels of the ordinary pass without either, so the bits are the same. Start reading at
pool.py.
"""
