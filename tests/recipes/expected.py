"""The faults that each program meets, and the harms that they have to cause.

A fault's harms are those of all its runs together. A fault that is not listed under `harms` has
to cause none. So the harms of a recipe are its price.
"""

from dataclasses import dataclass, field

import plain
from aws_jobs import AwsJob, UpdateItem, UpdateObject
from faults import (
    DELETED,
    DEPOSED,
    ERROR,
    KILL,
    KILL_AND_CANCEL,
    LOST_AND_PAUSE,
    LOST_REPLY,
    MISSING,
    NONE,
    OLD_TOKENS,
    PAUSE,
    PAUSE_AND_CANCEL,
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
    SPLIT_BRAIN,
    STRAY_CHARGE,
)
from printed import Program
from sql_jobs import (
    CallService,
    CheckThenInsert,
    Lead,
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

    def faults(self, kind: Kind) -> tuple[Fault, ...]:
        return (*kind.faults, *kind.retry_faults, *self.more_faults)


@dataclass
class Kind:
    """A job, its plain twin with the harms that it suffers, and the recipes that cure it."""

    job: type[SqlJob] | type[AwsJob]
    faults: tuple[Fault, ...]
    plain: Program
    harms: Harms
    recipes: list[Recipe]
    # The faults that test the retries of its recipes.
    retry_faults: tuple[Fault, ...] = (REFUSED,)


def holder_fails(*harms: str) -> Harms:
    return {fault: set(harms) for fault in (KILL, LOST_REPLY, ERROR)}


# A job without an id that fails after its write is done again.
REPEATED: Harms = {PAUSE: {LOST_UPDATE, DONE_TWICE}, KILL: {DONE_TWICE}}

# A committed debit stays, if the account for the credit does not exist.
NO_ACCOUNT: Harms = {MISSING: {HALF_DONE}, DELETED: {HALF_DONE}}

KINDS = [
    Kind(
        UpdateRow,
        USUAL + NEEDS_ROW,
        Program(plain.update_row),
        REPEATED | {LOST_REPLY: {DONE_TWICE}},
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
        REPEATED | {LOST_AND_PAUSE: {LOST_UPDATE, DONE_TWICE}, DELETED: {CAME_BACK}},
        [Recipe("version_dynamodb"), Recipe("fence_dynamodb", TOKENS)],
    ),
    Kind(
        UpdateObject,
        (*USUAL, *NEEDS_ROW, LOST_AND_PAUSE),
        Program(plain.update_object),
        REPEATED
        | {
            LOST_AND_PAUSE: {LOST_UPDATE, DONE_TWICE},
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
        {PAUSE: {LOST_UPDATE, DONE_TWICE, HALF_DONE}} | holder_fails(HALF_DONE, DONE_TWICE),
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
        (*USUAL, *NEEDS_ROW, PAUSE_AND_CANCEL, KILL_AND_CANCEL),
        Program(plain.charge_order),
        {PAUSE: {DONE_TWICE}, PAUSE_AND_CANCEL: {STRAY_CHARGE}, KILL_AND_CANCEL: {STRAY_CHARGE}}
        | holder_fails(DONE_TWICE),
        [
            Recipe("idempotency_key"),
            Recipe(
                "claim_first", harms=holder_fails(NEVER_DONE) | {KILL_AND_CANCEL: {NEVER_DONE}}
            ),
        ],
    ),
    Kind(
        Tick,
        USUAL,
        Program(plain.run_tick),
        {NONE: {DONE_TWICE}, PAUSE: {DONE_TWICE}} | holder_fails(NEVER_DONE),
        [Recipe("tick_key", harms=holder_fails(NEVER_DONE))],
    ),
    Kind(
        Lead,
        (NONE, DEPOSED, KILL, LOST_REPLY, ERROR),
        Program(plain.lead),
        {DEPOSED: {SPLIT_BRAIN}},
        [
            Recipe("leader_version"),
            Recipe("leader_fence", (OLD_TOKENS,)),
            Recipe("leader_advisory", (SHORT_PAUSE,), product="PostgreSQL"),
            Recipe("leader_get_lock", DATABASE_LOCK, product="MariaDB"),
        ],
        retry_faults=(),
    ),
]
