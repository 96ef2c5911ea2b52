#!/usr/bin/env python3
"""make picture: writes docs/move.png, and the table beside it: what the second pod "east" shows while it copies the data of three pods "west". The program
says every word of it; Chromium (Debian's package), without a network, makes the picture."""
import contextlib
import http.client
import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cluster"))
os.environ["USHER_BUILD_DIR"] = str(Path(sys.argv[1]).resolve())
from bed import Bed, Writer, call  # noqa: E402
from bed.client import encode  # noqa: E402

WIDTH, HEIGHT, SCALE = 390, 920, 1.5  # a phone's
PICTURE = ROOT / "docs/move.png"
PROMPT = "$ etcd-usher status\n"
KEYS, KEY_BYTES = 150, 1 << 20


def pages(pod):
    """Its page again and again, as a browser gets it, from its first moment on."""
    while True:
        connection = http.client.HTTPConnection(pod.ip, 2383, timeout=5)
        with contextlib.suppress(ConnectionRefusedError):
            connection.request("GET", "/", headers={"Accept": "text/html"})
            yield connection.getresponse().read().decode()
        connection.close()
        time.sleep(0.02)


def from_half_way(page):
    percent = re.search(r'<progress max="100" value="(\d+)"', page)
    return abs(50 - int(percent.group(1))) if percent else 100


def table(pod):
    """What a person at a terminal sees, without its colours."""
    ours, theirs = pty.openpty()
    child = subprocess.Popen([pod.usher, "status", f"--plan-dir={pod.plan}"], stdout=theirs, stderr=theirs, env={**pod.env(), "TERM": "xterm", "COLUMNS": "90"})
    os.close(theirs)
    text = b""
    try:
        while part := os.read(ours, 4096):
            text += part
    except OSError:
        pass  # the end of a terminal
    child.wait(10)
    return re.sub(r"\x1b\[[0-9;]*[a-zA-Z]", "", text.decode()).replace("\r", "")


def photograph(html, target):
    with tempfile.TemporaryDirectory() as folder:
        page = Path(folder, "page.html")
        page.write_text(html)
        subprocess.run(["unshare", "-n", "chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", f"--user-data-dir={folder}/profile",
                        f"--force-device-scale-factor={SCALE}", f"--window-size={WIDTH},{HEIGHT}", f"--screenshot={target}", page.as_uri()],
                       check=True, capture_output=True, timeout=120)


def update_table(page, shown):
    """Only in a page that shows the picture, because other pages show the status of other situations."""
    text = page.read_text()
    if PICTURE.name in text and PROMPT in text:
        before, after = text.split(PROMPT)
        page.write_text(before + PROMPT + shown.rstrip() + "\n" + after[after.index("```"):])


def main():
    if shutil.which("chromium") is None:
        sys.exit("the picture needs Chromium: apt-get install chromium")
    bed = Bed("3.6")
    try:
        west = [bed.pod(f"west-{i}", "west") for i in range(3)]
        for pod in west:
            pod.start_and_wait()
        for number in range(KEYS):
            call(west[0].client, "/v3/kv/put", {"key": encode(f"ballast-{number}"), "value": encode("x" * KEY_BYTES)})
        writer = Writer(lambda: [pod.client for pod in west])
        writer.start()
        east = [bed.pod(f"east-{i}", "east", join=west, bootstrap="never") for i in range(2)]
        east[0].start_and_wait()
        starter = ThreadPoolExecutor(1)  # its thread outlives the call: etcd is killed when the thread that started it exits
        starter.submit(east[1].start)
        seen = []
        for page in pages(east[1]):
            seen.append((from_half_way(page), page, table(east[1])))
            if "5 voters" in page:
                break
        _, html, shown = min(seen)
        east[1].wait_ready()
        writer.stop()
    finally:
        bed.close()
    photograph(html, PICTURE)
    for page in (ROOT / "README.md", *ROOT.glob("docs/*.md")):
        update_table(page, shown)


if __name__ == "__main__":
    main()
