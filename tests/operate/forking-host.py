"""A server whose parent loads the module and makes no calls of its own, and whose workers are short-lived.

usage: forking-host.py MODULE

It prints "ready" after C_Initialize. For each line of standard input it forks a worker, and prints the
number of tokens that the worker has found at the nodes.
"""
import ctypes
import os
import sys

module = ctypes.CDLL(sys.argv[1])
if module.C_Initialize(None) != 0:
    sys.exit("C_Initialize has failed")
print("ready", flush=True)
for _ in sys.stdin:
    worker = os.fork()
    if worker == 0:
        count = ctypes.c_ulong()
        if module.C_Initialize(None) == 0:
            module.C_GetSlotList(1, None, ctypes.byref(count))
            module.C_Finalize(None)
        os._exit(count.value)
    print(os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1]), flush=True)
