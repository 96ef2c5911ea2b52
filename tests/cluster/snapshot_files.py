"""Minimal bbolt databases of any size, for tests that need a snapshot but no etcd. All pages after the root are free, and random."""
import hashlib
import os
import struct

PAGE = 4096


def meta_page(number, pages, transaction):
    meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, PAGE, 0, 2, 0, 2**64 - 1, pages, transaction)
    checksum = 0xcbf29ce484222325
    for byte in meta:
        checksum = (checksum ^ byte) * 0x100000001b3 % 2**64
    return (struct.pack("<QHHI", number, 4, 0, 0) + meta + struct.pack("<Q", checksum)).ljust(PAGE, b"\0")


def database(size=5 * PAGE, transactions=(7, 6)):
    """By default with the metas that etcd's Snapshot call writes; (6, 7) are those of a member's own file."""
    pages = -(-size // PAGE)
    root = struct.pack("<QHHI", 2, 2, 0, 0).ljust(PAGE, b"\0")
    return meta_page(0, pages, transactions[0]) + meta_page(1, pages, transactions[1]) + root + os.urandom((pages - 3) * PAGE)


def with_checksum(content):
    return content + hashlib.sha256(content).digest()


def snapshot(size=5 * PAGE):
    return with_checksum(database(size))
