"""Updates one DynamoDB item with a fencing token."""

from boto3.dynamodb.conditions import Attr
from interfaces import FencedLock, Key, Table, Work


# printed from here
def update_order(
    table: Table, lock: FencedLock, key: Key, job_id: str, work: Work
) -> None:
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock as token:
            is_newest = Attr("fence").lt(token) | Attr("fence").not_exists()
            try:
                item = table.update_item(  # the first read stores the token
                    Key=key,
                    UpdateExpression="SET fence = :token",
                    ConditionExpression=Attr("id").exists() & is_newest,
                    ExpressionAttributeValues={":token": token},
                    ReturnValues="ALL_NEW",
                )["Attributes"]
                if job_id in item.get("jobs", []):
                    # Our write succeeded; only the SDK's retry was refused.
                    return
                # Remember the last 100 jobs.
                jobs = [job_id] + item.get("jobs", [])[:99]
                table.update_item(
                    Key=key,
                    UpdateExpression="SET #state = :state, jobs = :jobs",
                    ConditionExpression=Attr("fence").eq(token),
                    ExpressionAttributeNames={"#state": "state"},
                    ExpressionAttributeValues={
                        ":state": work(item["state"]),
                        ":jobs": jobs,
                    },
                )
                return
            except (
                table.meta.client.exceptions.ConditionalCheckFailedException
            ):
                if "Item" not in table.get_item(Key=key, ConsistentRead=True):
                    raise LookupError("no such order") from None
    raise RuntimeError("gave up after 5 attempts")
