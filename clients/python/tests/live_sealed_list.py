# SPDX-License-Identifier: Apache-2.0
"""live_sealed_list.py URLS PREFIX proven|unproven|small-cache|full-cache: for tests/e2e/sealed_tables.sh."""
import json
import os
import sys
import tempfile
from pathlib import Path

from creto import Client, _seal_write_cache
from creto.sealed import Collection, Identity

urls, prefix, mode = sys.argv[1:]
if mode == "small-cache":
    _seal_write_cache.VALUE_BYTES_MAX = 0
    tempfile.tempdir = os.environ.get("TMPDIR")  # or Python would try other folders
if mode == "full-cache":
    _seal_write_cache.WRITES_MAX = 0
client = Client(urls.split(","), trust=Path("trust.json").read_text())
deals = Collection(client, Path("deals.json").read_text(), identities=Identity.from_file(Path("a.age").read_text()),
                   unproven=mode == "unproven")
for row in deals.list(prefix):
    print(json.dumps(row))
