"""Debian's aiosmtpd on a free loopback port, for MailServer. It prints the port, and ends with its input.

Arguments: FOLDER (with server.pem; gets the mails), STARTTLS|IMPLICIT|NONE, USER, PASSWORD.
"""
import asyncio
import logging
import os
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

folder, mode, user, password = sys.argv[1:]
logging.disable()
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(f"{folder}/server.pem")


class Handler:
    count = 0

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("gone@"):
            return "550 no such mailbox"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        Handler.count += 1
        with open(f"{folder}/draft", "wb") as out:
            out.write(f"Delivered-To: {','.join(envelope.rcpt_tos)}\r\n".encode() + envelope.content)
        os.rename(f"{folder}/draft", f"{folder}/{Handler.count:04}.eml")
        return "250 OK"


def log_in(server, session, envelope, mechanism, login):
    open(f"{folder}/login", "w").close()
    return AuthResult(success=(login.login, login.password) == (user.encode(), password.encode()), handled=False)


def session():
    return SMTP(Handler(), hostname="localhost", authenticator=log_in, auth_required=mode != "NONE",
                auth_require_tls=mode == "STARTTLS", require_starttls=mode == "STARTTLS",
                tls_context=tls if mode == "STARTTLS" else None)


async def main():
    loop = asyncio.get_running_loop()
    server = await loop.create_server(session, "127.0.0.1", 0, ssl=tls if mode == "IMPLICIT" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main())
