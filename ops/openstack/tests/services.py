"""Cinder's API, scheduler and volume service in one process: services.py FOLDER PORT BACKEND-AS-JSON."""

import eventlet

eventlet.monkey_patch()

import json
import sys
from pathlib import Path

import keystonemiddleware.auth_token  # noqa: F401 (registers options)
from cinder import service
from oslo_config import cfg
from oslo_log import log

import cloud

cloud.configure(
    Path(sys.argv[1]),
    json.loads(sys.argv[3]),
    api_paste_config=Path(__file__).with_name("api-paste.ini"),
    osapi_volume_listen="127.0.0.1",
    osapi_volume_listen_port=sys.argv[2],
    # Else it waits for a report that came before it listened.
    scheduler_driver_init_wait_time=1,
)
log.setup(cfg.CONF, "cinder")
service.Service.create(host="controller", binary="cinder-scheduler").start()
service.Service.create(host=cloud.HOST, binary="cinder-volume", service_name="mirach", coordination=True).start()
service.WSGIService("osapi_volume").start()
eventlet.Event().wait()
