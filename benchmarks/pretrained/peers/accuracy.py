"""Fine-tunes a text model with transformers, and prints its accuracy on the test rows as JSON.

usage: accuracy.py '{"model": …, "train": "a.tsv.gz", "test": "b.tsv.gz", "seed": 1, "maxTokens": 64, "batchSize": 32, "learningRate": 1e-4}'
"""
import gzip
import json
import sys
import time

import torch
import transformers
from transformers.trainer_pt_utils import get_length_grouped_indices

job = json.loads(sys.argv[1])
size = job["batchSize"]
torch.set_num_threads(1)
torch.manual_seed(job["seed"])
transformers.logging.set_verbosity_error()
tokenizer = transformers.AutoTokenizer.from_pretrained(job["model"])


def read(path):
    with gzip.open(path, "rt", encoding="utf8") as file:
        labels, texts = zip(*(line.rstrip("\n").split("\t", 1) for line in file))
    return labels, tokenizer(list(texts), truncation=True, max_length=job["maxTokens"])["input_ids"]


def batch_of(tokens, rows):
    return tokenizer.pad({"input_ids": [tokens[row] for row in rows]}, return_tensors="pt")


labels, tokens = read(job["train"])
classes = sorted(set(labels))
model = transformers.AutoModelForSequenceClassification.from_pretrained(job["model"], num_labels=len(classes))
groups = [
    {"params": [p for p in model.parameters() if p.ndim > 1], "weight_decay": 0.01},
    {"params": [p for p in model.parameters() if p.ndim == 1], "weight_decay": 0},
]
optimizer = torch.optim.AdamW(groups, lr=job["learningRate"], fused=True)
steps = len(tokens) // size
schedule = transformers.get_linear_schedule_with_warmup(optimizer, round(steps / 10), steps)
# This is the order of the Trainer with group_by_length.
order = get_length_grouped_indices([len(row) for row in tokens], size)

started = time.process_time()
model.train()
for step in range(steps):
    rows = order[step * size : (step + 1) * size]
    model(**batch_of(tokens, rows), labels=torch.tensor([classes.index(labels[row]) for row in rows])).loss.backward()
    optimizer.step()
    schedule.step()
    optimizer.zero_grad()
seconds = time.process_time() - started

labels, tokens = read(job["test"])
order = sorted(range(len(tokens)), key=lambda row: len(tokens[row]))
right = 0
model.eval()
with torch.inference_mode():
    for start in range(0, len(order), size):
        rows = order[start : start + size]
        found = model(**batch_of(tokens, rows)).logits.argmax(1).tolist()
        right += sum(classes[number] == labels[row] for number, row in zip(found, rows))
versions = {"torch": torch.__version__, "transformers": transformers.__version__}
print(json.dumps({"accuracy": right / len(tokens), "trainSeconds": seconds, **versions}))
