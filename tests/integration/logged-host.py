"""An application that loads the module with its default log, and prints what the log got.

usage: logged-host.py MODULE terminal|file [ROOT]

Run it as root of a mount namespace of its own. It hides /dev, and listens at /dev/log. Standard error
is a terminal or a file. With ROOT, it changes its root folder after C_Initialize. It has syslog settings
of its own, and logs "still mine" with them after the calls.
"""
import ctypes
import os
import socket
import subprocess
import sys
import syslog
import tempfile

module_path, kind, root = sys.argv[1], sys.argv[2], sys.argv[3:]
if kind == "terminal":
    reader, writer = os.openpty()
else:
    file = tempfile.NamedTemporaryFile()
    reader, writer = os.open(file.name, os.O_RDONLY), file.fileno()
subprocess.run(["mount", "-n", "-t", "tmpfs", "tmpfs", "/dev"], check=True)
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
log.bind("/dev/log")
syslog.openlog("host", syslog.LOG_NDELAY, syslog.LOG_LOCAL3)

module = ctypes.CDLL(module_path)
own_stderr = os.dup(2)
os.dup2(writer, 2)
result = module.C_Initialize(None)
if result == 0:
    if root:
        os.chroot(root[0])
    for _ in range(50):
        result = module.C_GetSlotList(1, None, ctypes.byref(ctypes.c_ulong()))
    module.C_Finalize(None)
os.write(2, b"end\n")
os.dup2(own_stderr, 2)
syslog.syslog(syslog.LOG_INFO, "still mine")

print(f"result: {result:#x}")
message = ""
while "still mine" not in message:
    message = log.recv(4096).decode()
    print("syslog:", message)
text = b""
while not text.rstrip().endswith(b"end"):
    text += os.read(reader, 4096)
for line in text.decode().splitlines()[:-1]:
    print("stderr:", line)
