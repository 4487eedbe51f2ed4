"""Prints the perplexity of held-out answers and their end tokens, before and after one pass with adapters over some pairs."""
import json
import math
import random
import sys

import peft
import torch
import transformers

job = json.loads(sys.argv[1])
transformers.set_seed(1)
model = transformers.AutoModelForCausalLM.from_pretrained(job["model"], dtype=torch.float32)
tokenizer = transformers.AutoTokenizer.from_pretrained(job["model"])


def tokenised(pair):
    """The inputs and the targets of a pair."""
    chat = tokenizer.apply_chat_template([{"role": "user", "content": pair["prompt"]}], add_generation_prompt=True, tokenize=False)
    prompt, answer = tokenizer.encode(chat), tokenizer.encode(pair["completion"].strip() + tokenizer.eos_token)
    return torch.tensor(prompt + answer[:-1]), torch.tensor([-100] * (len(prompt) - 1) + answer)


def losses(rows):
    """For each batch, the loss of each token of its answers. The padding comes last, so it needs no mask."""
    for start in range(0, len(rows), job["batchSize"]):
        inputs, targets = zip(*rows[start : start + job["batchSize"]])
        inputs, targets = torch.nn.utils.rnn.pad_sequence(inputs, True), torch.nn.utils.rnn.pad_sequence(targets, True, -100)
        features = model.model(inputs, use_cache=False).last_hidden_state[targets >= 0]
        yield torch.nn.functional.cross_entropy(model.lm_head(features), targets[targets >= 0], reduction="none")


@torch.no_grad()
def perplexity():
    return math.exp(torch.cat(list(losses(sorted(map(tokenised, job["test"]), key=lambda row: len(row[0]))))).mean())


before = perplexity()
peft.inject_adapter_in_model(peft.LoraConfig(r=job["rank"], lora_alpha=2 * job["rank"], target_modules="all-linear"), model)
optimizer = torch.optim.AdamW([p for p in model.parameters() if p.requires_grad], lr=job["learningRate"], weight_decay=0)
random.shuffle(job["known"])
for batch in losses([tokenised(pair) for pair in job["known"]]):
    batch.mean().backward()
    optimizer.step()
    optimizer.zero_grad()
versions = {each.__name__: each.__version__ for each in [torch, transformers, peft]}
print(json.dumps({"before": before, "after": perplexity(), "versions": versions}))
