"""Starts moto, and makes each HTTP request of boto3 a step of a worker."""

import logging
import os
from collections.abc import Iterator
from contextlib import contextmanager
from threading import local
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ConnectionClosedError
from botocore.httpsession import URLLib3Session
from moto.server import ThreadedMotoServer
from worker import InjectedError, Step, Worker


class Aws:
    """The clients of all workers. They keep the SDK's default retries."""

    name = "boto3 on moto"

    def __init__(self, port: int) -> None:
        session = boto3.Session("test", "test", region_name="us-east-1")
        session.events.register("before-send", self.before_send)
        settings = {"endpoint_url": f"http://127.0.0.1:{port}", "config": Config(proxies={})}
        self.thread = local()
        self.s3 = session.client("s3", **settings)
        self.s3.create_bucket(Bucket="orders")
        self.table = session.resource("dynamodb", **settings).create_table(
            TableName="orders",
            BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "N"}],
        )

    @contextmanager
    def used_by(self, worker: Worker | None) -> Iterator[None]:
        """Attributes the requests of this thread to the worker; `None` stands for the test."""
        earlier = getattr(self.thread, "worker", None)
        self.thread.worker = worker
        try:
            yield
        finally:
            self.thread.worker = earlier

    def before_send(self, request: Any, event_name: str, **_: object) -> None:
        """Runs inside the SDK's retry loop, so a repeated request is a step of its own."""
        worker = getattr(self.thread, "worker", None)
        if worker is None:
            return
        operation = event_name.split(".")[-1]
        with self.used_by(None):
            step = worker.begin(Step(operation, is_write=not operation.startswith("Get")))
        if step.fails:
            raise InjectedError
        if step.loses_reply:
            assert URLLib3Session().send(request).status_code == 200
            raise ConnectionClosedError(endpoint_url=request.url)


@contextmanager
def moto() -> Iterator[Aws]:
    for name in [name for name in os.environ if name.startswith(("AWS_", "MOTO_"))]:
        del os.environ[name]
    os.environ.update(
        AWS_EC2_METADATA_DISABLED="true",
        AWS_CONFIG_FILE=os.devnull,
        AWS_SHARED_CREDENTIALS_FILE=os.devnull,
        BOTO_CONFIG=os.devnull,
    )
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
    server.start()
    try:
        yield Aws(server.get_host_and_port()[1])
    finally:
        server.stop()
