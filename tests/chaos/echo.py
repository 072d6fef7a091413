"""An echo server for TCP: echo.py ADDRESS PORT..."""
import socket
import sys
import threading


def echo(connection: socket.socket) -> None:
    with connection:
        while data := connection.recv(65536):
            connection.sendall(data)


def serve(server: socket.socket) -> None:
    while True:
        threading.Thread(target=echo, args=(server.accept()[0],)).start()


for listener in [socket.create_server((sys.argv[1], int(port))) for port in sys.argv[2:]]:
    threading.Thread(target=serve, args=(listener,)).start()
print("ready", flush=True)
threading.Event().wait()
