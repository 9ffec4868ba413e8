"""Barbican for one tenant, without Keystone: key_service.py FOLDER PORT."""

import base64
import os
import sys
from wsgiref.simple_server import make_server

from barbican.api import app
from barbican.api.middleware import context, microversion
from barbican.common import config
from barbican.plugin.crypto import simple_crypto

folder, port = sys.argv[1:]
config.CONF.set_override("connection", f"sqlite:///{folder}/barbican.db", "database")
config.CONF.set_override("db_auto_create", True)
config.CONF.set_override("host_href", f"http://127.0.0.1:{port}")
simple_crypto.CONF.set_override("kek", [base64.urlsafe_b64encode(os.urandom(32)).decode()], "simple_crypto_plugin")
keys = context.UnauthenticatedContextMiddleware(app.create_main_app({}))
versions = app.create_version_app({})


def route(request, respond):
    request.update(HTTP_X_PROJECT_ID="tenant", HTTP_X_USER_ID="user", HTTP_X_ROLES="admin,member")
    if not request["PATH_INFO"].startswith("/v1"):
        return versions(request, respond)
    request.update(SCRIPT_NAME="/v1", PATH_INFO=request["PATH_INFO"].removeprefix("/v1"))
    return keys(request, respond)


make_server("127.0.0.1", int(port), microversion.MicroversionMiddleware(route)).serve_forever()
