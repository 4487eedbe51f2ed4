"""Trains a language model for a few steps, alone or with DDP or FSDP on gloo, and prints the same numbers as language-steps.mjs."""
import json
import os
import sys
import tempfile
import time

import peft
import torch
import torch.distributed as dist
import transformers

job = json.loads(sys.argv[1])
workers = job["workers"]


def distributed(model, rank, folder):
    os.environ["GLOO_SOCKET_IFNAME"] = "lo"
    dist.init_process_group("gloo", init_method=f"file://{folder}/store", rank=rank, world_size=workers)
    if job["system"] == "bsp":
        return torch.nn.parallel.DistributedDataParallel(model, gradient_as_bucket_view=True, broadcast_buffers=False)
    from torch.distributed.fsdp import fully_shard

    mesh = dist.init_device_mesh("cpu", (workers,))
    for unit in [*model.model.layers, model]:
        fully_shard(unit, mesh=mesh)
    return model


def work(rank, folder):
    torch.set_num_threads(1)
    model = transformers.AutoModelForCausalLM.from_pretrained(job["model"], dtype=torch.float32).train()
    if job["rank"]:
        peft.inject_adapter_in_model(peft.LoraConfig(r=job["rank"], lora_alpha=2 * job["rank"], target_modules="all-linear"), model)
    if workers > 1:
        model = distributed(model, rank, folder)
    texts = [f"{rank * job['rows'] + row} {job['text']}" for row in range(job["rows"])]
    tokenizer = transformers.AutoTokenizer.from_pretrained(job["model"])
    ids = tokenizer(texts, truncation=True, max_length=job["tokens"] + 1, return_tensors="pt").input_ids
    optimizer = torch.optim.AdamW([p for p in model.parameters() if p.requires_grad], lr=1e-4, fused=True)

    clock = time.perf_counter if workers > 1 else time.process_time
    losses = []
    for step in range(job["skipped"] + job["steps"]):
        if step == job["skipped"]:
            started = clock()
        loss = torch.nn.functional.cross_entropy(model(ids[:, :-1], use_cache=False).logits.flatten(0, 1), ids[:, 1:].flatten())
        loss.backward()
        optimizer.step()
        optimizer.zero_grad()
        losses.append(loss.detach() / workers)
    seconds = (clock() - started) / job["steps"]
    if workers > 1:
        dist.all_reduce(losses[0])
        dist.destroy_process_group()
    with open("/proc/self/status") as status:
        peak = next(int(line.split()[1]) * 1024 for line in status if line.startswith("VmHWM"))
    versions = {each.__name__: each.__version__ for each in [torch, transformers, peft]}
    if rank == 0:
        print(json.dumps({"stepSeconds": seconds, "peakBytes": peak, "firstLoss": losses[0].item(), "versions": versions}))


if workers == 1:
    work(0, None)
else:
    with tempfile.TemporaryDirectory() as folder:
        torch.multiprocessing.start_processes(work, (folder,), workers, start_method="fork")
