"""Continues prompts greedily with transformers on one thread, and prints the same numbers as generation.mjs."""
import json
import sys
import time

import torch
import transformers

job = json.loads(sys.argv[1])
torch.set_num_threads(1)
model = transformers.AutoModelForCausalLM.from_pretrained(job["model"], dtype=torch.float32).eval()
tokenizer = transformers.AutoTokenizer.from_pretrained(job["model"], padding_side="left")
tokenizer.pad_token = tokenizer.eos_token


def continued(prompts, tokens):
    given = tokenizer(prompts, padding=True, return_tensors="pt")
    whole = model.generate(**given, do_sample=False, max_new_tokens=tokens, pad_token_id=tokenizer.eos_token_id)
    new = whole[:, given["input_ids"].shape[1] :]
    tokenizer.batch_decode(new, skip_special_tokens=True)
    return [token for token in new.flatten().tolist() if token != tokenizer.eos_token_id]


continued(job["prompts"][:1], 2)
started = time.process_time()
made = continued(job["prompts"], job["tokens"])
seconds = time.process_time() - started

checksum = sum(token * (at + 1) for at, token in enumerate(made))
versions = {"torch": torch.__version__, "transformers": transformers.__version__}
print(json.dumps({"tokensPerSecond": len(made) / seconds, "checksum": checksum, "versions": versions}))
