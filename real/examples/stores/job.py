"""Takes a lease of 5 s in MongoDB, DynamoDB or S3, and adds one to a number in Redis.

A longer pause loses an update. With SAFE=1 the job uses INCR, which needs no lock.
Usage: job.py mongo|dynamodb|s3 [prepare]
"""

import os
import sys
import time
import uuid
from collections.abc import Callable
from typing import Any

import redis

LEASE = 5
OWNER = str(uuid.uuid4())


class MongoLock:
    def __init__(self) -> None:
        import pymongo

        client: pymongo.MongoClient[dict[str, Any]] = pymongo.MongoClient("mongodb://mongo:27017")
        self.locks = client.shop.locks

    def prepare(self) -> None:
        """MongoDB creates a collection at its first use."""

    def acquire(self) -> bool:
        from pymongo.errors import DuplicateKeyError

        now = time.time()
        taken = {"$set": {"owner": OWNER, "until": now + LEASE}}
        try:
            self.locks.update_one({"_id": "n", "until": {"$lt": now}}, taken, upsert=True)
        except DuplicateKeyError:
            return False
        return True

    def release(self) -> None:
        self.locks.delete_one({"_id": "n", "owner": OWNER})


def aws(service: str) -> Any:  # noqa: ANN401
    import boto3

    keys = {"aws_access_key_id": "test", "aws_secret_access_key": "test"}
    return boto3.client(service, endpoint_url="http://127.0.0.1:5000", region_name="us-east-1", **keys)


def attempt(call: Callable[..., dict[str, Any]], **arguments: object) -> dict[str, Any] | None:
    """Returns None if the condition of the call fails, or if its object is missing."""
    from botocore.exceptions import ClientError

    refusals = ("ConditionalCheckFailedException", "PreconditionFailed", "NoSuchKey")
    try:
        return call(**arguments)
    except ClientError as error:
        if error.response["Error"]["Code"] in refusals:
            return None
        raise


class DynamoLock:
    def __init__(self) -> None:
        self.client = aws("dynamodb")

    def prepare(self) -> None:
        self.client.create_table(
            TableName="locks",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )

    def acquire(self) -> bool:
        now = time.time()
        taken = attempt(
            self.client.put_item,
            TableName="locks",
            Item={"id": {"S": "n"}, "holder": {"S": OWNER}, "expires": {"N": str(now + LEASE)}},
            ConditionExpression="attribute_not_exists(id) or expires < :now",
            ExpressionAttributeValues={":now": {"N": str(now)}},
        )
        return taken is not None

    def release(self) -> None:
        attempt(
            self.client.delete_item,
            TableName="locks",
            Key={"id": {"S": "n"}},
            ConditionExpression="holder = :me",
            ExpressionAttributeValues={":me": {"S": OWNER}},
        )


class S3Lock:
    """The object holds the end of the lease, and is only replaced if nobody has changed it."""

    def __init__(self) -> None:
        self.client = aws("s3")
        self.version = ""

    def prepare(self) -> None:
        self.client.create_bucket(Bucket="locks")

    def put(self, until: float, **condition: str) -> dict[str, Any] | None:
        return attempt(self.client.put_object, Bucket="locks", Key="n", Body=str(until), **condition)

    def acquire(self) -> bool:
        old = attempt(self.client.get_object, Bucket="locks", Key="n")
        if old and float(old["Body"].read()) > time.time():
            return False
        condition = {"IfMatch": old["ETag"]} if old else {"IfNoneMatch": "*"}
        new = self.put(time.time() + LEASE, **condition)
        self.version = new["ETag"] if new else ""
        return new is not None

    def release(self) -> None:
        self.put(0, IfMatch=self.version)


def count(lock: MongoLock | DynamoLock | S3Lock) -> None:
    while not lock.acquire():
        time.sleep(0.5)
    numbers = redis.Redis()
    old = int(numbers.get("n") or 0)
    time.sleep(0.05)
    if os.environ.get("SAFE"):
        numbers.incr("n")
    else:
        numbers.set("n", old + 1)
    lock.release()


if __name__ == "__main__":
    locks: dict[str, type[MongoLock | DynamoLock | S3Lock]]
    locks = {"mongo": MongoLock, "dynamodb": DynamoLock, "s3": S3Lock}
    chosen = locks[sys.argv[1]]()
    if sys.argv[2:] == ["prepare"]:
        chosen.prepare()
    else:
        count(chosen)
