"""The executors of Python tasks and protocols; their client is runtime/bridge.

The program embeds this package under another name, so all imports within it are relative.
"""
