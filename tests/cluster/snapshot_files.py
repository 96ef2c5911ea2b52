"""Minimal bbolt databases of any size, for tests that need a snapshot but no etcd. All pages after the root are free, and random."""
import hashlib
import os
import struct

PAGE = 4096


def meta_page(number, pages, transaction, page_bytes=PAGE, root=2):
    meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, page_bytes, 0, root, 0, 2**64 - 1, pages, transaction)
    checksum = 0xcbf29ce484222325
    for byte in meta:
        checksum = (checksum ^ byte) * 0x100000001b3 % 2**64
    return (struct.pack("<QHHI", number, 4, 0, 0) + meta + struct.pack("<Q", checksum)).ljust(page_bytes, b"\0")


def database(size=5 * PAGE, transactions=(7, 6)):
    """By default with the metas that etcd's Snapshot call writes; (6, 7) are those of a member's own file."""
    pages = -(-size // PAGE)
    root = struct.pack("<QHHI", 2, 2, 0, 0).ljust(PAGE, b"\0")
    return meta_page(0, pages, transactions[0]) + meta_page(1, pages, transactions[1]) + root + os.urandom((pages - 3) * PAGE)


def with_checksum(content):
    return content + hashlib.sha256(content).digest()


def snapshot(size=5 * PAGE):
    return with_checksum(database(size))


def with_pages_of(page_bytes, small):
    """The same snapshot with larger pages. It must have no overflow pages."""
    pages, (root,) = len(small) // PAGE, struct.unpack_from("<Q", small, 32)
    metas = [meta_page(number, pages, 7 - number, page_bytes, root) for number in (0, 1)]
    return with_checksum(b"".join(metas + [small[page * PAGE:][:PAGE].ljust(page_bytes, b"\0") for page in range(2, pages)]))
