"""Updates one S3 object with `If-Match`."""

import json

from botocore.exceptions import ClientError
from interfaces import S3, Lock, Work


# printed from here
def update_order(
    s3: S3, lock: Lock, key: str, job_id: str, work: Work
) -> None:
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock:
            reply = s3.get_object(Bucket="orders", Key=key)
            order = json.load(reply["Body"])
            if job_id in order.get("jobs", []):
                # Our write succeeded; only the SDK's retry was refused.
                return
            order["state"] = work(order["state"])
            # Remember the last 100 jobs.
            order["jobs"] = [job_id] + order.get("jobs", [])[:99]
            body = json.dumps(order)
            try:
                s3.put_object(
                    Bucket="orders", Key=key, Body=body, IfMatch=reply["ETag"]
                )
                return
            except ClientError as error:
                status = error.response["ResponseMetadata"]["HTTPStatusCode"]
                if status not in (409, 412):
                    raise  # such as NoSuchKey, for an order that was deleted
    raise RuntimeError("gave up after 5 attempts")
