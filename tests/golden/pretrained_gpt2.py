"""Writes a tiny random GPT-2 to pretrained/gpt2/, and what transformers computes with it and with distilgpt2 to pretrained/gpt2.json."""
import json
from pathlib import Path

import torch
from tokenizers import Tokenizer, decoders, models, pre_tokenizers
from transformers import AutoModelForCausalLM, AutoTokenizer, GPT2Config, GPT2LMHeadModel

folder = Path(__file__).parent / "pretrained" / "gpt2"
torch.set_num_threads(1)
torch.manual_seed(3)

# Every token is one byte, so é and € are split across tokens.
bytes_of = pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=False)
letters = sorted(set(bytes_of.pre_tokenize_str('abcdefghijklmnopqrstuvwxyz ,"\n\x1bé€')[0][0]))
tokenizer = Tokenizer(models.BPE({letter: number for number, letter in enumerate(letters)}, []))
tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
tokenizer.decoder = decoders.ByteLevel()
tokenizer.add_special_tokens(["<|endoftext|>"])
end = len(letters)

config = GPT2Config(
    vocab_size=end + 1, n_positions=32, n_embd=16, n_head=2, n_layer=2, n_inner=20, bos_token_id=end, eos_token_id=end
)
tiny = GPT2LMHeadModel(config).eval()
with torch.no_grad():
    for name, values in tiny.named_parameters():
        is_gain = "ln_" in name and name.endswith("weight")
        # These values are exact in float16, which halves the file.
        values.copy_((torch.randn_like(values) * (0.1 if name.endswith("bias") else 0.4) + is_gain).half())
tiny.half().save_pretrained(folder)
tiny.float()
(folder / "generation_config.json").unlink()
tokenizer.save(str(folder / "tokenizer.json"), pretty=False)


def greedy(model, ids, tokens):
    stop = model.config.eos_token_id
    given = torch.tensor([ids or [stop]])
    made = model.generate(given, attention_mask=torch.ones_like(given), do_sample=False, max_new_tokens=tokens, pad_token_id=stop)
    return made[0, given.shape[1] :].tolist()


def rounded(values):
    return [float(f"{value:.7g}") for value in values.flatten().tolist()]


ids = tokenizer.encode("a café").ids
result = tiny(torch.tensor([ids]), labels=torch.tensor([ids]))
result.loss.backward()
prompts = ["a café", "", "x", "to", "the quick brown fox", "one, two", "zebra", "hello"]
expected = {
    "tiny": {
        "tokens": ids,
        "logits": rounded(result.logits),
        "loss": result.loss.item(),
        "firstBiasGradient": rounded(tiny.transformer.h[0].mlp.c_fc.bias.grad),
        "greedy": [{"prompt": prompt, "tokens": greedy(tiny, tokenizer.encode(prompt).ids, 12)} for prompt in prompts],
    }
}

real, words = AutoModelForCausalLM.from_pretrained("distilbert/distilgpt2").eval(), AutoTokenizer.from_pretrained("distilbert/distilgpt2")
ids = words.encode("The capital of France is")
prompts = ["The capital of France is", "", "日本語の文章", "Once upon a time, in a small village by the sea, there lived"]
expected["distilgpt2"] = {
    "tokens": ids,
    "everyThousandthLogit": rounded(real(torch.tensor([ids])).logits[0, -1, ::1000]),
    "greedy": [{"prompt": prompt, "text": words.decode(greedy(real, words.encode(prompt), 24), skip_special_tokens=True)} for prompt in prompts],
}
(folder.parent / "gpt2.json").write_text(json.dumps(expected) + "\n")
