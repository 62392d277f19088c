"""Runs a user's Python protocol or compressor for the C++ runtime, in a subprocess (an executor).

The runtime sends a request whenever a node must call one of the user's methods. Start reading at
`protocol_executor`.
"""
