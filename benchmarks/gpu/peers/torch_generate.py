"""Times the second call of `generate` for each number of prompts, from the texts to the texts."""

import json
import time

import torch
from side import END_TOKEN, SETTLE_SECONDS, read_arguments, report, wait_for_turn
from torch_setup import open_device
from transformers import AutoModelForCausalLM, AutoTokenizer

flags, case = read_arguments()
device = open_device(flags)
tokenizer = AutoTokenizer.from_pretrained(flags.folder / "model")
model = AutoModelForCausalLM.from_pretrained(flags.folder / "model", dtype=torch.bfloat16).to(device)
prompts = json.loads((flags.folder / "prompts.json").read_text())


def generate(count):
    """Returns the number of new tokens."""
    inputs = tokenizer(prompts[:count], return_tensors="pt", return_token_type_ids=False).to(device)
    whole = model.generate(**inputs, max_new_tokens=case["generation"]["tokens"], do_sample=False, pad_token_id=END_TOKEN)
    made = whole[:, inputs["input_ids"].shape[1] :].cpu()
    tokenizer.batch_decode(made)
    return int((made != END_TOKEN).sum())


for count in case["generation"]["prompts"]:
    generate(count)
    wait_for_turn()
    time.sleep(SETTLE_SECONDS)
    started = time.perf_counter()
    tokens = generate(count)
    report({f"tokensPerSecond{count}": tokens / (time.perf_counter() - started)})
