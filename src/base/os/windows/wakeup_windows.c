/* On Windows a wakeup is a UDP socket on loopback that is connected to itself, because select()
 * takes only sockets. It receives nothing from other senders. */
#include "base/os/wakeup.h"

#include <winsock2.h>

#include "base/os/windows/win32.h"

int wakeup_new(void)
{
    struct sockaddr_in self = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr *address = (struct sockaddr *)&self;
    int wakeup = win32_socket(AF_INET, SOCK_DGRAM);
    int size = sizeof self;

    if (wakeup < 0) {
        return WAKEUP_NONE;
    }
    if (bind((SOCKET)wakeup, address, size) != 0 ||
        getsockname((SOCKET)wakeup, address, &size) != 0 ||
        connect((SOCKET)wakeup, address, size) != 0) {
        wakeup_close(wakeup);
        return WAKEUP_NONE;
    }
    return wakeup;
}

void wakeup_close(int wakeup)
{
    if (wakeup != WAKEUP_NONE) {
        (void)closesocket((SOCKET)wakeup);
    }
}

void wakeup_signal(int wakeup)
{
    if (wakeup != WAKEUP_NONE) {
        (void)send((SOCKET)wakeup, "", 1, 0); /* fails only if the wakeup is ready already */
    }
}

void wakeup_clear(int wakeup)
{
    char signal;

    while (wakeup != WAKEUP_NONE && recv((SOCKET)wakeup, &signal, 1, 0) >= 0) {
    }
}
