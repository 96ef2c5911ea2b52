"""hanging_message.py IP PORT: stands in for a stopped member until a peer posts a Raft message, and leaves that one request unanswered.

It then frees the port and prints "holding". The request fails when this process ends, like one to a deleted pod's address that times out."""
import signal
import socket
import sys


def accept_raft_message(listener):
    while True:
        connection, _ = listener.accept()
        if connection.recv(4096).startswith(b"POST /raft "):
            return connection
        connection.close()


def main(ip, port):
    with socket.create_server((ip, int(port))) as listener:
        connection = accept_raft_message(listener)
    with connection:
        print("holding", flush=True)
        signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
