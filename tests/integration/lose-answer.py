"""Relays connections to a node's control socket, and loses the answer on the second one.

usage: lose-answer.py LISTEN-PATH NODE-PATH

A command first asks for the node's state, and then sends its change. This program waits until the node has answered the
change, closes the connection and ends.
"""
import socket
import struct
import sys


def read_frame(source: socket.socket) -> bytes:
    head = source.recv(4, socket.MSG_WAITALL)
    return head + source.recv(struct.unpack("<I", head)[0], socket.MSG_WAITALL)


def is_progress(frame: bytes) -> bool:
    """Response.progress is field 5, and the last field of a frame that has no result."""
    return frame.endswith(b"\x28\x01")


def main() -> None:
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(sys.argv[1])
        listener.listen()
        print("listening", flush=True)
        for lose in (False, True):
            with listener.accept()[0] as command, socket.socket(socket.AF_UNIX) as node:
                node.connect(sys.argv[2])
                node.sendall(read_frame(command))
                answer = read_frame(node)
                while is_progress(answer):
                    answer = read_frame(node)
                if not lose:
                    command.sendall(answer)


main()
