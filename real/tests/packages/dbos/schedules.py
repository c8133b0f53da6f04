"""Declares the shop's schedules. Every instance runs this before it starts to serve."""

from dbos import DBOSClient

client = DBOSClient(system_database_url="postgresql://postgres:example@127.0.0.1:5432/shop")
client.apply_schedules(
    [
        {
            "schedule_name": "invoices",
            "workflow_name": "send_invoices",
            "schedule": "0 3 * * *",
            "context": None,
        }
    ]
)
client.destroy()
