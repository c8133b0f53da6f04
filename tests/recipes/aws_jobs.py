"""The jobs that update one DynamoDB item or one S3 object."""

import json
from abc import abstractmethod
from typing import Any

from aws import Aws
from job import Job, harms_in_sum
from printed import Program, parameters
from worker import Worker


class AwsJob(Job):
    """Each worker adds its amount to one order, which starts without a version or a fence."""

    key: object

    def __init__(self, program: Program, aws: Aws) -> None:
        super().__init__(program)
        self.aws = aws

    @abstractmethod
    def client(self) -> Any: ...

    @abstractmethod
    def get(self) -> dict[str, Any]:
        """The order; empty if it does not exist."""

    @abstractmethod
    def put(self, order: dict[str, Any]) -> None: ...

    def reset(self) -> None:
        self.put({"id": 42, "state": 0})

    def run(self, worker: Worker) -> None:
        def work(state: int) -> int:
            return worker.work(state + worker.amount)

        arguments: dict[str, object] = {"work": work}
        if "job_id" in parameters(self.program):
            arguments["job_id"] = worker.job_id
        with worker.running(), self.aws.used_by(worker):
            self.program.function(self.client(), worker, self.key, **arguments)

    def harms(self, workers: list[Worker]) -> set[str]:
        order = self.get()
        return harms_in_sum(int(order["state"]), workers) if "state" in order else set()

    def edit(self) -> None:
        order = self.get()
        self.put(order | {"note": 1, "version": order.get("version", 0) + 1})

    def is_edited(self) -> bool:
        return "note" in self.get()

    def exists(self) -> bool:
        return bool(self.get())

    def has_waiter(self) -> bool:
        return False


class UpdateItem(AwsJob):
    key = {"id": 42}

    def client(self) -> Any:
        return self.aws.table

    def get(self) -> dict[str, Any]:
        return dict(self.aws.table.get_item(Key=self.key).get("Item", {}))

    def put(self, order: dict[str, Any]) -> None:
        self.aws.table.put_item(Item=order)

    def delete(self) -> None:
        self.aws.table.delete_item(Key=self.key)

    def obstruct(self, worker: Worker) -> None:
        order = self.get()
        self.put(order | {"fence": 1000, "version": order.get("version", 0) + 1})


class UpdateObject(AwsJob):
    key = "42"

    def client(self) -> Any:
        return self.aws.s3

    def get(self) -> dict[str, Any]:
        try:
            reply = self.aws.s3.get_object(Bucket="orders", Key=self.key)
        except self.aws.s3.exceptions.NoSuchKey:
            return {}
        return dict(json.load(reply["Body"]))

    def put(self, order: dict[str, Any]) -> None:
        self.aws.s3.put_object(Bucket="orders", Key=self.key, Body=json.dumps(order))

    def delete(self) -> None:
        self.aws.s3.delete_object(Bucket="orders", Key=self.key)
