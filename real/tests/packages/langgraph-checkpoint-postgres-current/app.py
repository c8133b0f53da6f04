"""Prepares the tables for checkpoints, as a service does when it starts."""

from langgraph.checkpoint.postgres import PostgresSaver

with PostgresSaver.from_conn_string("postgresql://app@localhost/app") as saver:
    saver.setup()
