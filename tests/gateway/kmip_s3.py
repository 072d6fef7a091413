"""The S3 client of run-ceph.sh. It never repeats a request.

    kmip_s3.py FOLDER put KEY | get | steady KEY

"steady" stores and reads objects until FOLDER has the file "enough".
"""
import importlib
import sys
import time
from pathlib import Path

TEXT = b"open-sesame " * 1000
s3 = importlib.import_module("boto3").client(
    "s3", endpoint_url="http://127.0.0.1:7480", aws_access_key_id="test", aws_secret_access_key="test", region_name="us-east-1",
    config=importlib.import_module("botocore.config").Config(retries={"total_max_attempts": 1}))


def put(name: str, key: str) -> None:
    s3.put_object(Bucket="test", Key=name, Body=TEXT, ServerSideEncryption="aws:kms", SSEKMSKeyId=key)


def get(name: str) -> None:
    assert s3.get_object(Bucket="test", Key=name)["Body"].read() == TEXT


if sys.argv[2] == "put":
    s3.create_bucket(Bucket="test")
    put("first", sys.argv[3])
elif sys.argv[2] == "get":
    get("first")
while sys.argv[2] == "steady" and not Path(sys.argv[1], "enough").exists():
    put("next", sys.argv[3])
    get("next")
    get("first")
    print("round", flush=True)
    time.sleep(0.05)
