"""The code of Python executors, the subprocesses that run a user's task or protocol.

The C++ runtime keeps the state of all nodes. It sends an executor requests, such as "compute the
gradient of these weights on these samples"; that side is in runtime/bridge. One executor serves
many nodes, so a reply must not depend on earlier requests. Start reading at tasks/executor.py or
protocols/protocol_executor.py.

The runtime embeds this package under another name, so all imports within it are relative.
"""

import sys

# The check is here because an executor does not run the `__init__.py` of `caps_runtime`.
if sys.version_info < (3, 12):  # noqa: UP036
    raise ImportError(
        f"caps_runtime needs Python 3.12 or later, but found {sys.version.split()[0]} at "
        f"{sys.executable}; set CAPS_PYTHON to a newer interpreter"
    )
