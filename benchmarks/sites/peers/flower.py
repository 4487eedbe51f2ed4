"""Starts a Flower server and its clients on the loopback, and prints a line after each round. The caller ends its process group.

    flower.py secure JOB    a SuperLink and SuperNodes, with SecAgg+
    flower.py plain JOB     the older `start_server`, whose clients stay in memory, but which cannot aggregate securely
"""

import json
import multiprocessing
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time

mode, job = sys.argv[1], json.loads(sys.argv[2])
home = pathlib.Path(tempfile.mkdtemp(dir=job["folder"]))
app = pathlib.Path(__file__).with_name("app")
os.mkfifo(home / "reports")
os.environ.update(SITES_JOB=sys.argv[2], SITES_REPORTS=str(home / "reports"), FLWR_HOME=str(home), PYTHONDONTWRITEBYTECODE="1")
os.environ.update(FLWR_TELEMETRY_ENABLED="0", FLWR_DISABLE_UPDATE_CHECK="1", OPENBLAS_NUM_THREADS="1", no_proxy="127.0.0.1")
os.environ["PATH"] = f"{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}"
listen, address, ranks = f"127.0.0.1:{job['port']}", f"127.0.0.1:{job['relayPort']}", range(len(job["files"]))


def await_server():
    while socket.socket().connect_ex(("127.0.0.1", job["port"])) != 0:
        time.sleep(0.1)


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return str(server.getsockname()[1])


def start(*command):
    return subprocess.Popen(command, stdout=sys.stderr)


def run_plain(rank):
    sys.dont_write_bytecode = True
    sys.path.insert(0, str(app))
    import flwr
    import network

    if rank is None:
        return flwr.server.start_server(server_address=listen, config=network.config, strategy=network.strategy())
    await_server()
    flwr.client.start_client(server_address=address, client=network.Site(rank).to_client(), insecure=True)


if mode == "plain":
    for rank in [None, *ranks]:
        multiprocessing.get_context("fork").Process(target=run_plain, args=[rank]).start()
else:
    (home / "config.toml").write_text(f'[superlink]\ndefault = "own"\n\n[superlink.own]\naddress = "{listen}"\ninsecure = true\n')
    start("flower-superlink", "--insecure", "--port", str(job["port"]), "--disable-runtime-dependency-installation")
    await_server()
    for rank in ranks:
        start("flower-supernode", "--insecure", "--superlink", address, "--port", free_port(), "--node-config", f"rank={rank}")
    if start("flwr", "run", str(app), "own").wait() != 0:
        sys.exit("flwr run has failed")

for line in open(os.open(home / "reports", os.O_RDWR)):
    print(line, end="", flush=True)
