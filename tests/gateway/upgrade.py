"""The steps of run-upgrade.sh. They make data with the clients of a build, keep it in files, and open it again.

    upgrade.py make BUILD FILE...            adds data of the newest version to each file
    upgrade.py open BUILD:BUILD FILE...      opens all data of each file, with each build
    upgrade.py refuse BUILD NAME...          checks that Azure does not get these keys

A file is called like its name, up to a hyphen. NAME has AES keys with HMAC keys, and NAME_signer has pairs on P-256.
The file "kmip" has keys that KMIP makes. FILE=NAME opens the data with a key that has come back under this name.
"""
import base64
import os
import pickle
import sys
import uuid
from typing import Any

from doors import Azure, Gateway, Kmip, Kubernetes, Transit, Xks
from kmip_steps import ACTIVE, AES, creation
from kmip_wire import attribute, field
from native import Command, Library, Mech, Module, Refused, read
from wire import b64

STEP, BUILDS = sys.argv[1:3]
TEXT = b"the data"
GCM, HMAC, ECDSA = Mech("AES_GCM"), Mech("SHA256_HMAC"), Mech("ECDSA_SHA256")
library = Library(os.environ["top_builddir"])  # It only finds the objects for the module.


def make_version(name: str, gateway: Gateway) -> dict[str, Any]:
    transit = Transit()
    ciphertext = transit.ask(f"encrypt/{name}", plaintext=b64(TEXT))["ciphertext"]
    version = int(ciphertext.split(":v")[1].split(":")[0])
    (key,), (hmac,) = library.find(LABEL=name), library.find(LABEL=f"{name}:hmac:v{version}")
    (private,), (public,) = (library.find(LABEL=f"{name}_signer", CLASS=f"CKO_{half}_KEY") for half in ("PRIVATE", "PUBLIC"))
    return {"version": version, "ids": [part.id for part in (key, hmac, public)], "ciphertext": ciphertext,
            "hmac": transit.ask(f"hmac/{name}", input=b64(TEXT))["hmac"],
            "signature": transit.ask(f"sign/{name}_signer", input=b64(TEXT))["signature"],
            "command": command.key("encrypt", name, data=TEXT), "xks": Xks().encrypt(name, TEXT),
            "azure": Azure().ask(name, version, "wrapkey", TEXT), "kubernetes": Kubernetes(gateway).encrypt(TEXT),
            "kmip": Kmip().encrypt(str(uuid.UUID(bytes=key.id)), TEXT),
            "module": [module.use("encrypt", key, GCM, TEXT), module.use("sign", hmac, HMAC, TEXT),
                       module.use("sign", private, ECDSA, TEXT)]}


def open_by_name(name: str, made: list[dict[str, Any]]) -> None:
    transit, xks, azure = Transit(), Xks(), Azure()
    for data in made:
        assert base64.b64decode(transit.ask(f"decrypt/{name}", ciphertext=data["ciphertext"])["plaintext"]) == TEXT
        assert transit.ask(f"verify/{name}", input=b64(TEXT), hmac=data["hmac"])["valid"]
        assert command.key("decrypt", name, data=data["command"]) == TEXT
        assert xks.decrypt(name, data["xks"]) == TEXT
        assert azure.ask(name, data["version"], "unwrapkey", data["azure"]) == TEXT


def open_by_id(name: str, made: list[dict[str, Any]], gateway: Gateway) -> None:
    transit, kmip, kubernetes = Transit(), Kmip(), Kubernetes(gateway)
    for data in made:
        key, hmac, public = (library.make("read", part) for part in data["ids"])
        assert module.use("decrypt", key, GCM, data["module"][0]) == TEXT
        module.use("verify", hmac, HMAC, TEXT, data["module"][1])
        module.use("verify", public, ECDSA, TEXT, data["module"][2])
        assert transit.ask(f"verify/{name}_signer", input=b64(TEXT), signature=data["signature"])["valid"]
        assert kmip.decrypt(str(uuid.UUID(bytes=key.id)), data["kmip"]) == TEXT
        assert kubernetes.decrypt(*data["kubernetes"]) == TEXT
    assert kubernetes.status() == made[-1]["kubernetes"][1], "Kubernetes would take another key id for a rotation"
    assert transit.ask(f"hmac/{name}", input=b64(TEXT))["hmac"] == made[-1]["hmac"]


def make_kmip(made: list[dict[str, Any]]) -> dict[str, Any]:
    """The first key is created, and each further one replaces the last."""
    kmip = Kmip()
    answer = (kmip.ask("Rekey", field("UniqueIdentifier", made[-1]["uuid"])) if made else
              kmip.ask("Create", *creation(*AES, ACTIVE, attribute("Name", "disk"), attribute("Cryptographic Usage Mask", 12))))
    uid = str(answer["UniqueIdentifier"].value)
    return {"uuid": uid, "value": kmip.get(uid), "ciphertext": kmip.encrypt(uid, TEXT)}


def open_kmip(made: list[dict[str, Any]]) -> None:
    kmip = Kmip()
    for data in made:
        assert kmip.get(data["uuid"]) == data["value"] and kmip.decrypt(data["uuid"], data["ciphertext"]) == TEXT
    assert kmip.ask("Locate", attribute("Name", "disk"))["UniqueIdentifier"].value == made[-1]["uuid"]


def refuse_unfit(name: str) -> None:
    """An old node does not describe the key that it has used."""
    gateway = Gateway(build, name)
    try:
        Azure().ask(name, 1, "wrapkey", TEXT)
    except Refused as refusal:
        assert refusal.code == "OperationNotSupported", refusal
    else:
        raise AssertionError(f"Azure has wrapped with {name}")
    finally:
        gateway.stop()


def serve(path: str, other_name: str) -> None:
    name = other_name or path.split("-")[0]
    made = pickle.loads(read(path)) if STEP == "open" or os.path.exists(path) else []
    gateway = Gateway(build, name)
    if STEP == "make":
        made.append(make_kmip(made) if name == "kmip" else make_version(name, gateway))
        with open(path, "wb") as file:
            pickle.dump(made, file)
    elif name == "kmip":
        open_kmip(made)
    else:
        open_by_name(name, made)
        if not other_name:
            open_by_id(name, made, gateway)
    gateway.stop()


for build in BUILDS.split(":"):
    command, module = Command(build), Module(build, library)
    for argument in sys.argv[3:]:
        print(f"{argument} with the clients of {build}", flush=True)
        if STEP == "refuse":
            refuse_unfit(argument)
        else:
            serve(*argument.partition("=")[::2])
