"""Relays TCP connections to a node, and counts the round trips that a client makes one after the other.

usage: count-trips.py LISTEN-HOST NODE-HOST PORT

No clock is used. Whatever the client sends may depend on all that it has received on any connection, so the answer
ends one more round trip. Opening a connection is one too. When the last connection is closed, this program prints
"round trips N" and counts from 0 again.
"""
import asyncio
import sys
from typing import Callable

received = 0  # the round trips of the longest chain that has reached the client
connections = 0


class Connection:
    def __init__(self) -> None:
        self.answered = received + 1  # the handshake of TCP
        self.asked = self.answered

    def from_client(self) -> None:
        self.asked = max(self.answered, received) + 1

    def from_node(self) -> None:
        global received
        self.answered = self.asked
        received = max(received, self.answered)


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, count: Callable[[], None]) -> None:
    try:
        while data := await reader.read(65536):
            count()
            writer.write(data)
    except OSError:
        pass
    writer.close()


async def relay(client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter) -> None:
    global connections, received
    connection = Connection()
    connections += 1
    try:
        node_reader, node_writer = await asyncio.open_connection(sys.argv[2], sys.argv[3])
        await asyncio.gather(copy(client_reader, node_writer, connection.from_client),
                             copy(node_reader, client_writer, connection.from_node))
    except OSError:
        client_writer.close()
    connections -= 1
    if connections == 0:
        print("round trips", received, flush=True)
        received = 0


async def main() -> None:
    server = await asyncio.start_server(relay, sys.argv[1], sys.argv[3])
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
