# SPDX-License-Identifier: Apache-2.0
"""This library's part of the exchange in tests/interop/sealed.sh, which describes the steps."""
import unittest
from pathlib import Path
from types import SimpleNamespace

from creto import Key
from creto.sealed import Identity, verify_disclosure
from sealed_network import TRUST, contents, create, enrol, open_as

LARGE = Path("large").read_text()


class Step(unittest.TestCase):
    def write(self):
        user, = enrol(21)
        collection = create("of/python", user)
        collection.put(user.key, "of/python/empty", "")
        collection.renew(user.key)
        collection.put(user.key, "of/python/large", LARGE)
        made = collection.disclose("of/python/large")
        files = {"key": user.key.to_pem(), "age": user.identity.to_file(), "json": collection.file,
                 "tlog-proof": made.receipt.decode(), "secret": made.secret}
        for ending, text in files.items():
            Path(f"python.{ending}").write_bytes(text.encode())

    def read(self):
        for party in "js", "command":
            files = {path.suffix: path.read_bytes() for path in Path().glob(f"{party}.*")}
            collection = open_as(SimpleNamespace(identity=Identity.from_file(files[".age"])), files[".json"])
            self.assertEqual(contents(collection.list(f"of/{party}/age-")), ["", LARGE])
            self.assertEqual(collection.get(f"of/{party}/empty")["value"], "")
            self.assertEqual(collection.get(f"of/{party}/large")["value"], LARGE)
            self.assertEqual(verify_disclosure(files[".tlog-proof"], files[".secret"], TRUST)["value"], LARGE)
            key = Key.from_pem(files[".key"])
            collection.renew(key)
            collection.put(key, f"of/{party}/python", "by python")


if __name__ == "__main__":
    unittest.main()
