"""The flood of run-overload.sh. It prints the status and Retry-After of each answer, until a signal ends it."""
import http.client
import os
import threading
import time

from wire import connect, request, token_of

CALLERS = 64
BATCH = request("POST", "transit/sign/heavy", token_of("shop"), {"batch_input": [{"input": ""}] * 64})


def flood() -> None:
    with connect() as link:
        while True:
            link.sendall(BATCH)
            response = http.client.HTTPResponse(link)
            response.begin()
            response.read()
            os.write(1, f"{response.status} {response.getheader('Retry-After')}\n".encode())
            time.sleep(0.05)


if __name__ == "__main__":
    for _ in range(CALLERS):
        threading.Thread(target=flood).start()
