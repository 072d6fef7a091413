#!/usr/bin/python3
"""Forwards TCP connections of a test scenario, and writes everything that passes into a file.

    record.py FILE LISTEN-HOST:PORT=TARGET-HOST:PORT...

It runs until it is killed."""
import asyncio
import sys


async def copy(record, reader, writer):
    try:
        while data := await reader.read(65536):
            record.write(data)
            record.flush()
            writer.write(data)
            await writer.drain()
    except ConnectionError:
        pass
    finally:
        writer.close()


async def listen(record, pair):
    at, target = (text.rsplit(":", 1) for text in pair.split("="))

    async def serve(reader, writer):
        try:
            there_reader, there_writer = await asyncio.open_connection(*target)
        except OSError:
            writer.close()
            return
        await asyncio.gather(copy(record, reader, there_writer), copy(record, there_reader, writer))

    return await asyncio.start_server(serve, *at)


async def main():
    with open(sys.argv[1], "wb") as record:
        servers = [await listen(record, pair) for pair in sys.argv[2:]]
        await asyncio.gather(*(server.serve_forever() for server in servers))


asyncio.run(main())
