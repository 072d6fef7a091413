"""Signs each line of standard input with a P-256 key, through PyKCS11 and a pool of processes.

usage: python3 signer.py MODULE PARTITION LABEL PIN-FILE POOL-SIZE

PyKCS11 holds the global interpreter lock while it waits for a node, so threads would sign one at
a time. Each session therefore has its own process. The module handles the failure of a node.
"""
import atexit
import functools
import hashlib
import multiprocessing
import os
import sys
import threading
from concurrent.futures import Future, ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import PyKCS11  # type: ignore


@dataclass(frozen=True)
class Settings:
    module: str
    partition: str
    label: str
    pin_file: Path


class _Worker:
    """The session of one process."""

    def __init__(self, settings: Settings, refused: Any) -> None:
        self.settings = settings
        self.refused = refused  # the hash of the last wrong PIN, shared by all processes
        self.library = PyKCS11.PyKCS11Lib()
        atexit.register(self.library.lib.C_Finalize)

    @functools.cached_property
    def session(self) -> Any:
        self.library.load(self.settings.module)
        for slot in self.library.getSlotList(tokenPresent=True):
            if self.library.getTokenInfo(slot).label.rstrip() == self.settings.partition:
                return self.library.openSession(slot)
        raise LookupError(f"found no partition {self.settings.partition}; run quadhsm client check")

    @functools.cached_property
    def key(self) -> Any:
        self.log_in()
        keys = self.session.findObjects([(PyKCS11.CKA_CLASS, PyKCS11.CKO_PRIVATE_KEY),
                                         (PyKCS11.CKA_LABEL, self.settings.label)])
        if len(keys) != 1:
            raise LookupError(f"expected one private key {self.settings.label}, found {len(keys)}")
        return keys[0]

    def log_in(self) -> None:
        """Tries a wrong PIN only once, because repeated attempts would lock the client out."""
        session = self.session
        with self.refused.get_lock():
            pin = self.settings.pin_file.read_bytes().rstrip(b"\r\n")
            pin_hash = hashlib.sha256(pin).digest()
            if pin_hash != self.refused.raw:
                try:
                    session.login(pin)
                    return
                except PyKCS11.PyKCS11Error as error:
                    if error.value == PyKCS11.CKR_USER_ALREADY_LOGGED_IN:
                        return
                    if error.value != PyKCS11.CKR_PIN_INCORRECT:
                        raise
                    self.refused.raw = pin_hash
        raise PermissionError(f"the PIN is wrong; correct {self.settings.pin_file}")

    def sign(self, digest: bytes) -> bytes:
        ecdsa = PyKCS11.Mechanism(PyKCS11.CKM_ECDSA)
        try:
            return bytes(self.session.sign(self.key, digest, ecdsa))
        except PyKCS11.PyKCS11Error as error:
            if error.value != PyKCS11.CKR_USER_NOT_LOGGED_IN:
                raise
        self.log_in()
        return bytes(self.session.sign(self.key, digest, ecdsa))


_worker: _Worker


def _start(settings: Settings, refused: Any) -> None:
    global _worker
    _worker = _Worker(settings, refused)
    threading.Thread(target=_exit_with_parent, daemon=True).start()


def _exit_with_parent() -> None:
    """A worker would otherwise stay logged in after its parent was killed."""
    if parent := multiprocessing.parent_process():
        parent.join()
        os._exit(1)


def _check() -> None:
    _ = _worker.key


def _sign(digest: bytes) -> bytes:
    return _worker.sign(digest)


class Signer:
    """Any thread may call sign(). With asyncio, await asyncio.wrap_future() of its result."""

    def __init__(self, settings: Settings, size: int) -> None:
        context = multiprocessing.get_context("spawn")  # fork is unsafe in a program with threads
        self._pool = ProcessPoolExecutor(size, context, _start, (settings, context.Array("c", 32)))
        if error := self._pool.submit(_check).exception():
            self.close()
            raise error

    def sign(self, message: bytes) -> Future[bytes]:
        """The result is r and s of an ECDSA signature with SHA-256."""
        return self._pool.submit(_sign, hashlib.sha256(message).digest())

    def close(self) -> None:
        """Waits for the pending signatures, and ends the processes."""
        self._pool.shutdown()


def sign_lines(signer: Signer, size: int) -> bool:
    room = threading.Semaphore(2 * size)  # The executor's own queue has no limit.
    failed = threading.Event()

    def report(message: bytes, signature: Future[bytes]) -> None:
        try:
            sys.stdout.buffer.write(b"%s %s\n" % (signature.result().hex().encode(), message))
            sys.stdout.buffer.flush()
        except Exception as error:
            print(f"cannot sign: {error}", file=sys.stderr)
            failed.set()
        finally:
            room.release()

    try:
        for line in sys.stdin.buffer:
            message = line.rstrip(b"\r\n")
            room.acquire()
            signer.sign(message).add_done_callback(functools.partial(report, message))
    finally:
        signer.close()
    return not failed.is_set()


def main() -> None:
    if len(sys.argv) != 6 or not sys.argv[5].isdecimal() or int(sys.argv[5]) < 1:
        sys.exit("usage: signer.py MODULE PARTITION LABEL PIN-FILE POOL-SIZE")
    module, partition, label, pin_file, size = sys.argv[1:]
    try:
        signer = Signer(Settings(module, partition, label, Path(pin_file)), int(size))
    except (OSError, LookupError, PyKCS11.PyKCS11Error) as error:
        sys.exit(f"cannot start: {error}")
    sys.exit(0 if sign_lines(signer, int(size)) else 1)


if __name__ == "__main__":
    main()
