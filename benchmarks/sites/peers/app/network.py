"""Federated averaging of a perceptron with Flower."""

import json
import os

import numpy as np
from flwr.client import ClientApp, NumPyClient
from flwr.client.mod import secaggplus_mod
from flwr.common import ndarrays_to_parameters
from flwr.server import LegacyContext, ServerApp, ServerConfig
from flwr.server.strategy import FedAvg
from flwr.server.workflow import DefaultWorkflow, SecAggPlusWorkflow

job = json.loads(os.environ["SITES_JOB"])
config = ServerConfig(num_rounds=job["rounds"])


def rows_of(name):
    x = np.fromfile(f"{job['folder']}/{name}.f32", np.float32).reshape(-1, job["width"])
    return x, np.fromfile(f"{job['folder']}/{name}.i32", np.int32)


class Site(NumPyClient):
    def __init__(self, rank):
        self.x, self.y = rows_of(f"site-{rank}")

    def fit(self, parameters, config):
        w1, b1, w2, b2 = weights = [each.astype(np.float32) for each in parameters]
        order = np.random.default_rng().permutation(len(self.y))
        for start in range(0, len(order), job["batch"]):
            batch = order[start : start + job["batch"]]
            x = self.x[batch]
            hidden = np.maximum(x @ w1 + b1, 0)
            scores = hidden @ w2 + b2
            step = np.exp(scores - scores.max(1, keepdims=True))
            step /= step.sum(1, keepdims=True)
            step[np.arange(len(batch)), self.y[batch]] -= 1
            step *= job["learningRate"] / len(batch)
            back = (step @ w2.T) * (hidden > 0)
            w2 -= hidden.T @ step
            b2 -= step.sum(0)
            w1 -= x.T @ back
            b1 -= back.sum(0)
        return weights, len(self.y), {}


def report(number, weights, _):
    line = {"round": number}
    if number == job["rounds"]:
        (w1, b1, w2, b2), (x, y) = weights, rows_of("test")
        line["accuracy"] = float(((np.maximum(x @ w1 + b1, 0) @ w2 + b2).argmax(1) == y).mean())
    with open(os.environ["SITES_REPORTS"], "w") as reports:
        print(json.dumps(line), file=reports)


def strategy():
    random = np.random.default_rng(1)
    shapes = [(job["width"], job["hidden"]), (job["hidden"], 2)]
    layers = [(random.uniform(-1, 1, shape) / np.sqrt(shape[0]), np.zeros(shape[1])) for shape in shapes]
    first = ndarrays_to_parameters([each.astype(np.float32) for layer in layers for each in layer])
    sites = len(job["files"])
    return FedAvg(fraction_evaluate=0, min_fit_clients=sites, min_available_clients=sites, initial_parameters=first, evaluate_fn=report)


client_app = ClientApp(client_fn=lambda context: Site(context.node_config["rank"]).to_client(), mods=[secaggplus_mod])
server_app = ServerApp()


@server_app.main()
def serve(grid, context):
    secure = SecAggPlusWorkflow(num_shares=len(job["files"]), reconstruction_threshold=2, max_weight=20_000)
    DefaultWorkflow(fit_workflow=secure)(grid, LegacyContext(context=context, config=config, strategy=strategy()))
