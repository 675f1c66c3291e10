# SPDX-License-Identifier: Apache-2.0
"""The file of tokens that the command has, too: a URL and its token on each line."""
import os
import re
import stat
from urllib.parse import urlsplit

from ._bytes import demand, to_plain
from ._errors import warn

Address = tuple[str, str | None, int, str]


def address_of(url: str) -> Address:
    """Equal for all spellings of a URL."""
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    return parts.scheme, parts.hostname, port, parts.path.rstrip("/")


def read_tokens(path: str) -> dict[Address, str]:
    try:
        with open(path, "rb") as file:
            mode, text = os.fstat(file.fileno()).st_mode, to_plain(file.read(1 << 20)).decode()
    except OSError as error:  # without the path, which may be a token that was given by mistake
        raise OSError(error.errno, f"cannot read the token file: {error.strerror}") from None
    demand(os.name != "posix" or not stat.S_ISREG(mode) or not mode & stat.S_IRWXO,
           f"{path}: other users have access to it: chmod o= it")
    tokens = {}
    for number, line in enumerate(text.split("\n"), 1):
        if words := re.sub(r"(^|\s)#.*", "", line).split():
            demand(re.fullmatch("https?://[!-~]+ [!-~]+", " ".join(words)),
                   f"{path}:{number}: expected a URL and its token, as in https://a.example:7443 TOKEN")
            tokens[address_of(words[0])] = words[1]
    return tokens


class TokenFile:
    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._path = os.path.abspath(path)
        self._stamp = self._read_stamp()
        self._tokens = read_tokens(self._path)

    def _read_stamp(self) -> tuple[int, ...]:
        try:
            status = os.stat(self._path)
        except OSError:
            return ()
        return status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns

    def token_of(self, url: str) -> str:
        """The former tokens stay while the file is damaged, or empty because it is being written."""
        if (stamp := self._read_stamp()) != self._stamp:
            try:
                self._tokens = read_tokens(self._path) or self._tokens
            except (OSError, ValueError) as error:
                warn(f"{error}; the former tokens stay in use")
            self._stamp = stamp
        return self._tokens.get(address_of(url), "")
