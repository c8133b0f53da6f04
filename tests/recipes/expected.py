"""The faults that each program meets, and the harms that they have to cause.

A fault's harms are those of all its runs together. A fault that is not listed under `harms` has
to cause none. So the harms of a recipe are its price.
"""

from dataclasses import dataclass, field

import plain
from aws_jobs import AwsJob, UpdateItem, UpdateObject
from faults import (
    DELETED,
    ERROR,
    KILL,
    LOST_AND_PAUSE,
    LOST_REPLY,
    MISSING,
    NONE,
    OLD_TOKENS,
    PAUSE,
    REFUSED,
    SAME_TOKEN,
    SHORT_PAUSE,
    TIME_OUT,
    UNRELATED,
    Fault,
)
from job import (
    CAME_BACK,
    DONE_TWICE,
    DUPLICATE,
    HALF_DONE,
    HALF_DONE_FOR_A_WHILE,
    LOST_UPDATE,
    NEVER_DONE,
)
from printed import Program
from sql_jobs import (
    CallService,
    CheckThenInsert,
    SharedTransfer,
    SqlJob,
    Tick,
    Transfer,
    UpdateRow,
)

Harms = dict[Fault, set[str]]

USUAL = (NONE, PAUSE, KILL, LOST_REPLY, ERROR, UNRELATED)
NEEDS_ROW = (MISSING, DELETED)
TOKENS = (SAME_TOKEN, OLD_TOKENS)
DATABASE_LOCK = (SHORT_PAUSE, TIME_OUT)


@dataclass
class Recipe:
    name: str
    more_faults: tuple[Fault, ...] = ()
    harms: Harms = field(default_factory=dict)
    # The only database that it is written for; `None` if it serves both.
    product: str | None = None

    def faults(self, kind: "Kind") -> tuple[Fault, ...]:
        return (*kind.faults, REFUSED, *self.more_faults)


@dataclass
class Kind:
    """A job, its plain twin with the harms that it suffers, and the recipes that cure it."""

    job: type[SqlJob] | type[AwsJob]
    faults: tuple[Fault, ...]
    plain: Program
    harms: Harms
    recipes: list[Recipe]


def holder_fails(*harms: str) -> Harms:
    return {fault: set(harms) for fault in (KILL, LOST_REPLY, ERROR)}


# A committed debit stays, if the account for the credit does not exist.
NO_ACCOUNT: Harms = {MISSING: {HALF_DONE}, DELETED: {HALF_DONE}}

KINDS = [
    Kind(
        UpdateRow,
        USUAL + NEEDS_ROW,
        Program(plain.update_row),
        {PAUSE: {LOST_UPDATE}},
        [
            Recipe("version_sql"),
            Recipe("fence_sql", TOKENS),
            Recipe("transaction_advisory", DATABASE_LOCK, product="PostgreSQL"),
            Recipe("transaction_get_lock", DATABASE_LOCK, product="MariaDB"),
            Recipe("transaction_row", DATABASE_LOCK),
        ],
    ),
    Kind(
        UpdateItem,
        (*USUAL, *NEEDS_ROW, LOST_AND_PAUSE),
        Program(plain.update_item),
        {PAUSE: {LOST_UPDATE}, LOST_AND_PAUSE: {LOST_UPDATE}, DELETED: {CAME_BACK}},
        [Recipe("version_dynamodb"), Recipe("fence_dynamodb", TOKENS)],
    ),
    Kind(
        UpdateObject,
        (*USUAL, *NEEDS_ROW, LOST_AND_PAUSE),
        Program(plain.update_object),
        {
            PAUSE: {LOST_UPDATE},
            LOST_AND_PAUSE: {LOST_UPDATE},
            UNRELATED: {LOST_UPDATE},
            DELETED: {CAME_BACK},
        },
        [Recipe("version_object"), Recipe("fence_object", TOKENS)],
    ),
    Kind(
        CheckThenInsert,
        USUAL,
        Program(plain.create_invoice),
        {PAUSE: {DUPLICATE}},
        [
            Recipe("unique_index"),
            Recipe("insert_advisory", DATABASE_LOCK, product="PostgreSQL"),
            Recipe("insert_get_lock", DATABASE_LOCK, product="MariaDB"),
            Recipe("insert_row", DATABASE_LOCK + NEEDS_ROW),
        ],
    ),
    Kind(
        Transfer,
        USUAL + NEEDS_ROW,
        Program(plain.transfer),
        {PAUSE: {LOST_UPDATE}} | holder_fails(HALF_DONE),
        [Recipe("one_transaction")],
    ),
    Kind(
        SharedTransfer,
        USUAL + NEEDS_ROW,
        Program(plain.shared_transfer, (plain.FINISHED_JOBS,)),
        {PAUSE: {DONE_TWICE}} | holder_fails(DONE_TWICE, HALF_DONE_FOR_A_WHILE) | NO_ACCOUNT,
        [Recipe("resumable_steps", harms=holder_fails(HALF_DONE_FOR_A_WHILE) | NO_ACCOUNT)],
    ),
    Kind(
        CallService,
        USUAL + NEEDS_ROW,
        Program(plain.charge_order),
        {PAUSE: {DONE_TWICE}} | holder_fails(DONE_TWICE),
        [Recipe("idempotency_key"), Recipe("claim_first", harms=holder_fails(NEVER_DONE))],
    ),
    Kind(
        Tick,
        USUAL,
        Program(plain.run_tick),
        {NONE: {DONE_TWICE}, PAUSE: {DONE_TWICE}} | holder_fails(NEVER_DONE),
        [Recipe("tick_key", harms=holder_fails(NEVER_DONE))],
    ),
]
