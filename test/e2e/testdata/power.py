# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fakes the Redfish, vCenter and Proxmox APIs for one machine, whose power state is the last
line of /run/power. The arguments are the address to listen on and a file with a certificate
and its key."""
import http.server
import json
import pathlib
import ssl
import sys

POWER = pathlib.Path("/run/power")


def answers():
    on = POWER.read_text().split()[-1] == "1"
    guest = {"vmid": "103", "name": "node3", "status": "running" if on else "stopped"}
    return {
        "/redfish/v1": {"Systems": {"@odata.id": "/systems"}},
        "/systems": {"Members": [{"@odata.id": "/systems/3"}]},
        "/systems/3": {"PowerState": "On" if on else "Off", "Actions": {"#ComputerSystem.Reset": {"target": "/systems/3/reset"}}},
        "/rest/com/vmware/cis/session": {"value": "session"},
        "/rest/vcenter/vm": {"value": [{"vm": "3", "name": "node3", "power_state": "POWERED_ON" if on else "POWERED_OFF"}]},
        "/api2/json/access/ticket": {"data": {"ticket": "ticket", "CSRFPreventionToken": "token"}},
        "/api2/json/nodes": {"data": [{"node": "host"}]},
        "/api2/json/nodes/host/qemu": {"data": [guest]},
        "/api2/json/nodes/host/qemu/103/status/current": {"data": guest},
    }


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path.split("?")[0]
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        answer = answers().get(path)
        if self.command == "POST" and ("/3/" in path or "/103/" in path):
            with POWER.open("a") as log:
                print(int(path.endswith("/start") or b'"On"' in body), file=log)
            answer = {}
        text = json.dumps(answer).encode()
        self.send_response(404 if answer is None else 200)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_DELETE = do_GET


server = http.server.ThreadingHTTPServer((sys.argv[1], 443), Handler)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[2])
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
