"""Updates one DynamoDB item with a version check."""

from boto3.dynamodb.conditions import Attr
from interfaces import Key, Lock, Table, Work


# printed from here
def update_order(
    table: Table, lock: Lock, key: Key, job_id: str, work: Work
) -> None:
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock:
            item = table.get_item(Key=key, ConsistentRead=True).get("Item")
            if item is None:
                raise LookupError("no such order")
            if job_id in item.get("jobs", []):
                # Our write succeeded; only the SDK's retry was refused.
                return
            version = item.get("version", 0)
            item["state"] = work(item["state"])
            item["version"] = version + 1
            # Remember the last 100 jobs.
            item["jobs"] = [job_id] + item.get("jobs", [])[:99]
            unchanged = (
                Attr("version").eq(version) | Attr("version").not_exists()
            )
            try:
                table.put_item(
                    Item=item,
                    ConditionExpression=Attr("id").exists() & unchanged,
                )
                return
            except (
                table.meta.client.exceptions.ConditionalCheckFailedException
            ):
                continue
    raise RuntimeError("gave up after 5 attempts")
