"""Takes the place of systemctl, so that a guide's services start from Debian's own units and the guide's drop-ins.

usage: units.py start|stop|restart|reload|pid|edit UNIT

"edit" reads the drop-in from standard input, and "pid" prints the id of the main process. A service's output goes to
UNIT.log in the home directory.

A service gets the unit's environment, user, ambient capabilities and directories, and a read-only /etc with
ProtectSystem=full. Other restrictions, dependencies and automatic restarts are ignored.
"""
import contextlib
import os
import pathlib
import re
import select
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

# Makes /etc read-only, except for the paths before "--", and runs the rest.
PROTECT = """mount --bind /etc /etc && mount -o remount,bind,ro /etc || exit
while [ "$1" != -- ]; do mount --bind "$1" "$1" && mount -o remount,bind,rw "$1" && shift || exit; done
shift && exec "$@"
"""


def parent_of(pid: int) -> int | None:
    """Returns None for a process that has ended."""
    try:
        state, parent = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[:2]
    except OSError:
        return None
    return None if state == "Z" else int(parent)


def orphans() -> set[int]:
    return {int(name) for name in os.listdir("/proc") if name.isdigit() and parent_of(int(name)) == 1}


class Unit:
    def __init__(self, name: str) -> None:
        template, at, instance = name.partition("@")
        self.name = name
        self.drop_ins = pathlib.Path(f"/etc/systemd/system/{name}.service.d")
        self.pid_file = pathlib.Path(f"/run/{name}.main")
        self.settings: list[tuple[str, str]] = []
        for path in [pathlib.Path(f"/lib/systemd/system/{template}{at}.service"), *sorted(self.drop_ins.glob("*.conf"))]:
            text = re.sub("%[iI]", instance, path.read_text().replace("\\\n", " ").replace("%t", "/run"))
            self.settings += re.findall(r"^(\w+)=(.*)", text.partition("[Service]\n")[2].partition("\n[")[0], re.M)

    def each(self, key: str) -> list[str]:
        return [value for name, value in self.settings if name == key]

    def last(self, key: str, default: str = "") -> str:
        return [default, *self.each(key)][-1]

    def words(self, key: str) -> list[str]:
        return shlex.split(" ".join(self.each(key)))

    def pid(self) -> int | None:
        pid = int(self.pid_file.read_text()) if self.pid_file.exists() else None
        return pid if pid and parent_of(pid) is not None else None

    def environment(self) -> dict[str, str]:
        pairs = [f"PATH={os.environ['PATH']}", f"MAINPID={self.pid() or ''}", "QUADHSM_LOG=stderr", *self.words("Environment")]
        for name in self.each("EnvironmentFile"):
            if name[0] != "-" or os.path.exists(name[1:]):
                pairs += shlex.split(pathlib.Path(name.lstrip("-")).read_text(), comments=True)
        return {key: value for key, _, value in (pair.partition("=") for pair in pairs)}

    def spawn(self, line: str, **more: str) -> "subprocess.Popen[bytes]":
        environment = self.environment() | more
        command: list[str] = []
        if self.last("ProtectSystem") == "full":
            command += ["unshare", "--mount", "sh", "-c", PROTECT, "sh", *self.words("ReadWritePaths"), "--"]
        if self.last("User") and line[0] != "!":
            kept = ",".join(word.lower().replace("cap_", "+") for word in self.words("AmbientCapabilities"))
            command += ["setpriv", "--reuid", self.last("User"), "--regid", self.last("Group"), "--init-groups"]
            command += [f"--inh-caps={kept}", f"--ambient-caps={kept}"] if kept else []
        for word in shlex.split(line.lstrip("-!")):
            command += environment.get(word[1:], "").split() if re.fullmatch(r"\$\w+", word) else [word]
        with open(pathlib.Path.home() / f"{self.name}.log", "ab") as log:
            return subprocess.Popen(command, env=environment, cwd=self.last("WorkingDirectory", "/"), start_new_session=True,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def fail(self, why: str) -> None:
        log = (pathlib.Path.home() / f"{self.name}.log").read_text(errors="replace")
        sys.exit("\n".join([*log.splitlines()[-20:], f"{self.name}: {why}"]))

    def run(self, key: str) -> None:
        for line in self.each(key):
            if self.spawn(line).wait() != 0 and line[0] != "-":
                self.fail(f"{key} failed: {line}")

    def start_forking(self) -> int:
        before = orphans()
        self.run("ExecStart")
        (pid,) = orphans() - before
        return pid

    def start_notifying(self) -> int:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
            path = pathlib.Path(f"/run/{self.name}.notify")  # BIND 9.20 reaches no abstract socket
            path.unlink(missing_ok=True)
            listener.bind(str(path))
            path.chmod(0o666)
            process = self.spawn(self.last("ExecStart"), NOTIFY_SOCKET=str(path))
            while not select.select([listener], [], [], 0.05)[0] or b"READY=1" not in listener.recv(4096):
                if process.poll() is not None:
                    self.fail("the service ended before it was ready")
        return process.pid

    def start(self) -> None:
        if self.pid():
            return
        for name in self.words("RuntimeDirectory"):
            os.makedirs(f"/run/{name}", int(self.last("RuntimeDirectoryMode", "755"), 8), exist_ok=True)
            shutil.chown(f"/run/{name}", self.last("User", "root"), self.last("Group", "root"))
        self.run("ExecStartPre")
        start = {"forking": self.start_forking, "notify": self.start_notifying}.get(self.last("Type"))
        self.pid_file.write_text(str(start() if start else self.spawn(self.last("ExecStart")).pid))
        self.run("ExecStartPost")

    def stop(self) -> None:
        if pid := self.pid():
            self.run("ExecStop")
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)
        while self.pid():
            time.sleep(0.05)
        self.pid_file.unlink(missing_ok=True)


def main() -> None:
    action, unit = sys.argv[1], Unit(sys.argv[2])
    if action == "edit":
        unit.drop_ins.mkdir(parents=True, exist_ok=True)
        (unit.drop_ins / "override.conf").write_text(sys.stdin.read())
    elif action == "pid":
        print(unit.pid() or sys.exit(f"{unit.name} does not run"))
    elif action == "reload":
        unit.run("ExecReload")
    else:
        for step in {"start": [unit.start], "stop": [unit.stop], "restart": [unit.stop, unit.start]}[action]:
            step()


if __name__ == "__main__":
    main()
