# SPDX-License-Identifier: BSD-3-Clause
"""The service behind the VIPs. It answers every HTTP request with the node's name: http_service.py NAME"""
import contextlib
import socketserver
import sys


class Handler(socketserver.StreamRequestHandler):
    timeout = 2

    def handle(self):
        with contextlib.suppress(OSError):
            while self.rfile.readline().strip():
                pass
            self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(sys.argv[1])}\r\n\r\n{sys.argv[1]}".encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


if __name__ == "__main__":
    server = Server(("", 80), Handler)
    print("listening", flush=True)
    server.serve_forever()
