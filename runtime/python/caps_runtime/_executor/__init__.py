"""The code of Python executors, the subprocesses that run a user's task or protocol.

The C++ runtime keeps the state of all nodes. It sends an executor requests, such as "compute the
gradient of these weights on these samples"; that side is in runtime/bridge. One executor serves
many nodes, so a reply must not depend on earlier requests. Start reading at tasks/executor.py or
protocols/protocol_executor.py.

The runtime embeds this package under another name, so all imports within it are relative.
"""
