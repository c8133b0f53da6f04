#!/usr/bin/env python3
"""Prints the `api.rs` of a release: `record_api.py FOLDER [--closed]`.

FOLDER has rustdoc's JSON for the crates of the release. The output names every exported item, and every method,
field and variant that needs no type parameter. With `--closed`, it also lists the closed types exhaustively.
"""

import json
import re
import sys
import textwrap
from pathlib import Path

# The types that users build with a literal or match in full. docs/compatibility.md has the same list.
CLOSED = re.compile(
    r"(lock|sim|stores::kv)::(?!Script)\w+|SweepOptions|RunRequest|model::(Bounds|Claim|DefectSpec|Descriptor|Features"
    r"|MachineSpec|Preset|PresetOption|SettingSpec|Tolerance|WorkloadSpec)"
)
CRATES = {file.stem: json.loads(file.read_text()) for file in sorted(Path(sys.argv[1]).glob("fencepost*.json"))}
DEFINED = {
    (tuple(entry["path"]), entry["kind"]): (crate, number)
    for crate, docs in CRATES.items()
    for number, entry in docs["paths"].items()
    if entry["crate_id"] == 0
}


def item(crate, number):
    return CRATES[crate]["index"][str(number)]


def resolve(crate, number):
    """Follows a re-export to the crate that defines the item."""
    if CRATES[crate]["index"].get(str(number), {}).get("crate_id") == 0:
        return crate, str(number)
    entry = CRATES[crate]["paths"][str(number)]
    return DEFINED.get((tuple(entry["path"]), entry["kind"]))


def exports(crate, module, prefix):
    """Yields the path and the definition of everything in a module, at any depth."""
    for number in item(crate, module)["inner"]["module"]["items"]:
        found, name, use = (crate, str(number)), item(crate, number)["name"], item(crate, number)["inner"].get("use")
        if use:
            found, name = resolve(crate, use["id"]), use["name"]
        if found and "module" in item(*found)["inner"]:
            yield from exports(*found, prefix if use and use["is_glob"] else f"{prefix}{name}::")
        elif found and name:
            yield prefix + name, found


def is_generic(inner):
    return any("lifetime" not in parameter["kind"] for parameter in inner["generics"]["params"])


def members(path, crate, number):
    """Yields a Rust statement for each group of members of a type."""
    ((kind, inner),) = item(crate, number)["inner"].items()
    if kind not in ("struct", "enum") or is_generic(inner):
        return
    is_closed = CLOSED.fullmatch(path) and "non_exhaustive" not in item(crate, number)["attrs"]
    rest = "" if "--closed" in sys.argv and is_closed else ".."
    names = lambda numbers: [item(crate, one)["name"] for one in numbers]
    plain = inner["kind"]["plain"] if kind == "struct" and "plain" in inner["kind"] else None
    if plain and plain["fields"]:
        yield f"fields!({path}: {' '.join(names(plain['fields']))} {'..' if plain['has_stripped_fields'] else rest});"
    if kind == "enum":
        yield f"variants!({path}: {' '.join(names(inner['variants']))} {rest});"
    blocks = [item(crate, one)["inner"]["impl"] for one in inner["impls"]]
    own = [item(crate, one) for block in blocks if not block["trait"] for one in block["items"]]
    own = [one["name"] for one in own if "function" not in one["inner"] or not is_generic(one["inner"]["function"])]
    if own:
        yield f"methods!({path}: {' '.join(own)});"


def fill(words):
    return textwrap.fill(" ".join(words).replace(" )", ")"), 160, initial_indent="    ", subsequent_indent="    ")


print("//! The API of this release. Written by `record_api.py`; the macros are in `../api_macros.rs`.")
seen = set()
for crate in ["fencepost", "fencepost_io", "fencepost_tokio"]:
    modules, types = {}, {}
    for path, found in dict(sorted(exports(crate, CRATES[crate]["root"], ""))).items():
        module, _, name = path.rpartition("::")
        modules.setdefault(module, []).append(name)
        if found not in seen:
            seen.add(found)
            types[found] = path
    print("\nconst _: fn() = || {")
    if crate != "fencepost":
        print(f"    use {crate} as fencepost;")
    for module, names in sorted(modules.items()):
        print(fill([f"{{ use {'::'.join(filter(None, [crate, module]))}::{{{', '.join(names)}}}; }}"]))
    print(fill(statement for found, path in types.items() for statement in members(path, *found)))
    print("};")
