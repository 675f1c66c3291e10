# SPDX-License-Identifier: Apache-2.0
"""Ciphertexts, identities and the formats of sealed records, without a network."""
import hmac
import json
import pickle
import unittest
from hashlib import sha3_256, shake_256
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.mlkem import MLKEM768PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305

from creto import Client, Key, SealError, Transaction
from creto._age import INFO, decrypt, encrypt, mac_of, read_recipient, to_base64
from creto._seal_formats import Head, HeadReader, decode_head
from creto.sealed import Collection, Disclosure, Identity

GENESIS, MANAGER = "11" * 32, "22" * 32
TRUST = json.dumps({"format": "creto-trust-1", "chain": "c", "genesis_id": GENESIS,
                    "committees": [{"epoch": 1, "stakes": {"a": 1}}], "keys": {}})
IDENTITY = Identity(shake_256(b"reader").digest(32))
RECIPIENT = read_recipient(IDENTITY.recipient)
PLAINTEXT = shake_256(b"value").digest(20)
FILE = encrypt(RECIPIENT, PLAINTEXT)
FILE_KEY = IDENTITY._unwrap(FILE)
STANZA = FILE[22:1579]


def with_stanzas(stanzas):
    """FILE with another header, whose HMAC is right."""
    header = FILE[:22] + stanzas + b"---"
    return header + b" " + to_base64(mac_of(FILE_KEY, header)) + FILE[1626:]


def stanza_of(share, result):
    """Wraps FILE_KEY by the steps of HPKE, with this share and this result of X25519."""
    def extract(salt, label, secret):
        return hmac.digest(salt, b"HPKE-v1" + suite + label + secret, "sha256")

    def expand(label, count):
        return hmac.digest(secret, bytes([0, count]) + b"HPKE-v1" + suite + label + context + b"\1", "sha256")[:count]

    suite = b"HPKE" + bytes.fromhex("647a00010003")
    shared, capsule = MLKEM768PublicKey.from_public_bytes(RECIPIENT[:-32]).encapsulate()
    secret = extract(sha3_256(shared + result + share + RECIPIENT[-32:] + rb"\.//^" + b"\\").digest(), b"secret", b"")
    context = b"\0" + extract(b"", b"psk_id_hash", b"") + extract(b"", b"info_hash", INFO)
    wrapped = ChaCha20Poly1305(expand(b"key", 32)).encrypt(expand(b"base_nonce", 12), FILE_KEY, None)
    return b"-> mlkem768x25519 %s\n%s\n" % (to_base64(capsule + share), to_base64(wrapped))


def changed(data, at, byte):
    return data[:at] + bytes([byte]) + data[at + 1:]


def unreachable_client():
    """Any request fails the test."""
    client = Client("http://node.invalid", trust=TRUST)
    client._transport.request = None
    return client


class Ciphertexts(unittest.TestCase):
    def test_a_file_is_1659_bytes_longer_and_opens_only_with_its_identity(self):
        self.assertEqual(len(FILE), len(PLAINTEXT) + 1659)
        self.assertEqual(decrypt(FILE_KEY, FILE), PLAINTEXT)
        self.assertIsNone(Identity(bytes(32))._unwrap(FILE))

    def test_no_byte_may_be_changed_missing_or_added_even_with_the_file_key(self):
        for at, byte in enumerate(FILE):
            for other in changed(FILE, at, byte ^ 1), FILE[:at], FILE[:at] + FILE[at + 1:]:
                self.assertIsNone(decrypt(FILE_KEY, other), at)
        self.assertIsNone(decrypt(FILE_KEY, FILE + b"\0"))
        self.assertIsNone(IDENTITY._unwrap(changed(FILE, 1600, b"AB"[FILE[1600] == 65])))

    def test_a_second_or_classical_stanza_and_stray_bits_in_base64_are_refused(self):
        classical = b"-> X25519 %s\n%s\n" % (b"A" * 43, b"A" * 43)
        self.assertEqual(with_stanzas(STANZA), FILE)
        others = [STANZA * 2, STANZA + classical, classical + STANZA, classical,
                  *(changed(STANZA, at, STANZA[at] + 1) for at in (1511, 1555))]
        for other in *map(with_stanzas, others), changed(FILE, 1625, FILE[1625] + 1):
            self.assertIsNone(IDENTITY._unwrap(other))
            self.assertIsNone(decrypt(FILE_KEY, other))

    def test_an_invalid_ml_kem_key_and_an_x25519_result_of_zeros_are_refused(self):
        """zero_share.age is with_stanzas(stanza_of(bytes(32), bytes(32))), kept for the tests of JavaScript."""
        for bad in b"\xff" * 3 + RECIPIENT[3:], RECIPIENT[:-32] + bytes(32):
            self.assertRaisesRegex(SealError, "bad-key", encrypt, bad, PLAINTEXT)
        own = X25519PrivateKey.from_private_bytes(bytes(range(32)))
        result = own.exchange(X25519PublicKey.from_public_bytes(RECIPIENT[-32:]))
        sound = with_stanzas(stanza_of(own.public_key().public_bytes_raw(), result))
        self.assertEqual(IDENTITY._unwrap(sound), FILE_KEY)
        self.assertIsNone(IDENTITY._unwrap(with_stanzas(stanza_of(bytes(32), bytes(32)))))
        self.assertIsNone(IDENTITY._unwrap(Path(__file__).with_name("zero_share.age").read_bytes()))


class Formats(unittest.TestCase):
    def test_an_identity_file_has_comments_and_up_to_16_identities(self):
        line = IDENTITY.to_file()
        read = Identity.from_file(f"# a\r\n\r\n{line}{line}".encode("utf-16"))
        self.assertEqual([each.key_hash for each in read], [IDENTITY.key_hash] * 2)
        for bad in "", line * 17, line.lower(), line[:-2] + "QP"[line[-2] == "Q"], line[:-2]:
            self.assertRaises(ValueError, Identity.from_file, bad)

    def test_no_error_repr_or_pickle_shows_a_secret(self):
        line, client = IDENTITY.to_file(), unreachable_client()
        deals = Collection(client, name="d", manager=MANAGER, identities=IDENTITY)
        disclosure = Disclosure(FILE_KEY, b"receipt", b"")
        shown = repr([IDENTITY, deals, disclosure])
        for call in (lambda: Identity.from_file(line.strip() + "Q"),
                     lambda: Identity.from_file(line.strip() + "\ud800"),
                     lambda: Collection(client, line),
                     lambda: Collection(client, deals.file, identities=line),
                     lambda: Collection(client, deals.file, remembered=line),
                     lambda: deals.put(Key(), "d/1", "price\ud800"),
                     lambda: deals.put(Key(), "d/1", "price".ljust(6454)),
                     lambda: client.sign(Key(), [{"op": "put", "key": "d/1", "value": "price"}])):
            with self.assertRaises((ValueError, SealError)) as caught:
                call()
            error = caught.exception
            while error:
                shown += repr(error) + repr(pickle.dumps(error))
                error = error.__context__
        for secret in line[19:29], "price", disclosure.secret.strip():
            self.assertNotIn(secret, shown)
        for holder in IDENTITY, deals, disclosure:
            self.assertRaisesRegex(TypeError, "secret", pickle.dumps, holder)

    def test_wrong_arguments_and_plain_puts_are_refused_before_anything_is_sent(self):
        client, key = unreachable_client(), Key()
        deals = Collection(client, name="deals/ab", manager=MANAGER)
        plain = [{"op": "put", "key": "deals/ab/1", "value": "price"}]
        signed = Transaction.sign(key, plain, genesis_id=GENESIS, valid_until=9)
        for call in (lambda: client.sign(key, plain),
                     lambda: client.sign(key, [{**plain[0], "key": "deals/ab/.seal"}]),
                     lambda: client.sign(key, [{"op": "propose", "transaction": signed.bytes[:-2423].hex()}]),
                     lambda: client.propose(key, MANAGER, plain),
                     lambda: client.dry_run(key.account, plain),
                     lambda: client.submit(signed.bytes)):
            self.assertRaisesRegex(SealError, "not-sealed", call)
        client.sign(key, [{**plain[0], "key": "deals/abc"}], valid_until=9)
        self.assertRaisesRegex(ValueError, "6,453", deals.put, key, "deals/ab/1", bytes(6454))
        for outside in "deals/abc", "deals/ab/.seal":
            self.assertRaises(ValueError, deals.put, key, outside, "")
        for name in "", "a/", "a\n", "ä" * 51:
            self.assertRaises(ValueError, Collection, client, name=name, manager=MANAGER)
        self.assertRaisesRegex(ValueError, "another chain", Collection, client, deals.file.replace(GENESIS, MANAGER))

    def test_a_malformed_head_is_refused(self):
        readers = [HeadReader(f"{n:064x}", MANAGER, 7) for n in range(33)]
        head = Head(0, 1, bytes(32), RECIPIENT, readers[:1])
        data = head.encode()
        self.assertEqual(decode_head(data), head)
        faults = [head._replace(generation=0), head._replace(previous=b"\1" * 32),
                  *(head._replace(readers=each) for each in ([], readers[1::-1], readers[:1] * 2, readers))]
        for bad in *map(Head.encode, faults), changed(data, 3, 50), data[:-1], data + b"\0":
            self.assertRaisesRegex(SealError, "bad-head", decode_head, bad)
