"""A mock payment service over HTTP, which honours idempotency keys."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

from worker import Step, Worker


class PaymentService(HTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        # The key of each charge that was carried out; `None` if it had none.
        self.charges: list[str | None] = []


class Handler(BaseHTTPRequestHandler):
    server: PaymentService

    def do_POST(self) -> None:
        key = self.headers["Idempotency-Key"]
        if key is None or key not in self.server.charges:
            self.server.charges.append(key)
        if self.headers["Lose-Reply"] is None:
            self.send_response_only(204)
            self.end_headers()


class PaymentClient:
    def __init__(self, worker: Worker, service: PaymentService) -> None:
        self.worker = worker
        self.port = service.server_port

    def charge(self, order_id: int, idempotency_key: str | None = None) -> None:
        step = self.worker.begin(Step("charge", is_write=True))
        if step.fails:
            raise ConnectionRefusedError
        headers = {} if idempotency_key is None else {"Idempotency-Key": idempotency_key}
        if step.loses_reply:
            headers["Lose-Reply"] = "yes"
        with closing(HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request("POST", f"/orders/{order_id}/charges", headers=headers)
            connection.getresponse()


@contextmanager
def payment_service() -> Iterator[PaymentService]:
    with PaymentService() as service:
        Thread(target=service.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield service
        finally:
            service.shutdown()
