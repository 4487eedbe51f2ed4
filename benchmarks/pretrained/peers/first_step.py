"""Does everything that comes before the first step with transformers, and prints how long that took: `python first_step.py MODEL FILE`."""
import time

started = time.perf_counter()
import gzip
import json
import sys

import torch
import transformers

name, file = sys.argv[1:]
torch.set_num_threads(1)
transformers.logging.set_verbosity_error()
# Naming the class imports its module, which is not part of loading.
kind = transformers.MODEL_FOR_SEQUENCE_CLASSIFICATION_MAPPING[type(transformers.AutoConfig.from_pretrained(name))]
before = time.perf_counter()
model, tokenizer = kind.from_pretrained(name, num_labels=2), transformers.AutoTokenizer.from_pretrained(name)
# transformers only maps the file, so this reads it.
sum(values.sum() for values in model.state_dict().values())
load = time.perf_counter() - before
with gzip.open(file, "rt", encoding="utf8") as lines:
    tokenizer([line.split("\t", 1)[1] for line in lines], truncation=True)
torch.optim.AdamW(model.parameters(), fused=True)
print(json.dumps({"loadSeconds": load, "startSeconds": time.perf_counter() - started, "versions": {"transformers": transformers.__version__}}))
