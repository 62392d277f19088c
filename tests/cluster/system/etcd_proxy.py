"""An HTTP proxy for etcd's JSON gateway that lets a leader outlive its lease.

Usage: etcd_proxy.py PORT ETCD_URL [--unfenced]

While the file `zombie` contains a client's address, the proxy confirms that client's
lease renewals without forwarding them. The client then acts as the leader after its
successor has been elected. `--unfenced` also removes the leadership condition from commits.
"""

import json
import sys
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PORT, ETCD, *FLAGS = sys.argv[1:]
ZOMBIE = Path("zombie")


def forward(path, request):
    if "--unfenced" in FLAGS and "compare" in request:
        request["compare"] = [
            condition
            for condition in request["compare"]
            if condition.get("create_revision", "0") == "0"
        ]
    try:
        with urllib.request.urlopen(ETCD + path, json.dumps(request).encode()) as reply:
            return reply.status, reply.read()
    except urllib.error.HTTPError as reply:
        return reply.code, reply.read()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        is_zombie = ZOMBIE.exists() and ZOMBIE.read_text() == self.client_address[0]
        if is_zombie and self.path.endswith("lease/keepalive"):
            status, body = 200, b'{"result": {"TTL": "8"}}'
        else:
            status, body = forward(self.path, request)
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", int(PORT)), Handler).serve_forever()
