"""Takes alerts: mail with STARTTLS and any login, and a webhook. Arguments: the certificate and its key."""

import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Sink
from aiosmtpd.smtp import AuthResult


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()


tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(*sys.argv[1:])
Controller(
    Sink(), "10.0.0.254", 587, ready_timeout=60, tls_context=tls, authenticator=lambda *_: AuthResult(success=True)
).start()
HTTPServer(("127.0.0.1", 8000), Webhook).serve_forever()
