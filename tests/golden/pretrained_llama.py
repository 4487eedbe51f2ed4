"""Writes tiny random models of the Llama family to pretrained/, and what transformers computes with them and with SmolLM2 to llama.json."""
import json
import shutil
import tempfile
from pathlib import Path

import torch
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer, PreTrainedTokenizerFast

root = Path(__file__).parent / "pretrained"
torch.set_num_threads(1)
torch.manual_seed(1)
tokenizer = PreTrainedTokenizerFast(tokenizer_file=str(root / "gpt2" / "tokenizer.json"))
end = len(tokenizer) - 1
ids = tokenizer.encode("the quick brown fox")
prompts = ["a café", "x", "the quick brown fox"]

sizes = dict(vocab_size=end + 1, hidden_size=16, intermediate_size=12, num_hidden_layers=2, num_attention_heads=4, num_key_value_heads=2)
common = dict(sizes, max_position_embeddings=131072, bos_token_id=end, eos_token_id=end)
llama3 = dict(rope_type="llama3", factor=8.0, low_freq_factor=1.0, high_freq_factor=4.0, original_max_position_embeddings=64)
families = {
    "llama": dict(head_dim=8, tie_word_embeddings=True, attention_bias=True, mlp_bias=True, rope_parameters=dict(llama3, rope_theta=500.0)),
    "qwen2": dict(use_sliding_window=True, sliding_window=4, max_window_layers=1, num_key_value_heads=1),
    "qwen3": dict(head_dim=8, tie_word_embeddings=True),
    "mistral": dict(sliding_window=5, num_attention_heads=2),
}
old = dict(rope_parameters=None, rope_theta=100.0)
variants = [
    ("llama", dict(old, rope_scaling=None)),
    ("llama", dict(old, rope_scaling=llama3)),
    ("llama", dict(old, rope_scaling=dict(type="linear", factor=2.0))),
    ("llama", dict(old, rope_scaling=dict(type="dynamic", factor=2.0))),
    ("qwen3", dict(old, max_position_embeddings=256, rope_scaling=dict(type="yarn", factor=4.0, original_max_position_embeddings=64))),
    ("qwen2", dict(layer_types=None)),
    ("qwen2", dict(layer_types=None, use_sliding_window=False)),
    ("mistral", dict(sliding_window=None, hidden_act="gelu")),
    ("mistral", dict(tie_word_embeddings=True)),
]


def load(folder):
    return AutoModelForCausalLM.from_pretrained(folder, dtype=torch.float32)


def rounded(values):
    return [float(f"{value:.6g}") for value in values.flatten().tolist()]


def greedy(model, given, tokens):
    given = torch.tensor([given])
    made = model.generate(given, attention_mask=torch.ones_like(given), do_sample=False, max_new_tokens=tokens, pad_token_id=0)
    ends = torch.tensor(model.generation_config.eos_token_id).flatten().tolist()
    return [token for token in made[0, given.shape[1] :].tolist() if token not in ends]


expected = {"tokens": ids, "prompts": prompts, "families": {}, "variants": []}
for family, settings in families.items():
    folder = root / family
    model = AutoModelForCausalLM.from_config(AutoConfig.for_model(family, **{**common, **settings}))
    with torch.no_grad():
        for name, values in model.named_parameters():
            values.copy_(torch.randn_like(values) * (0.1 if name.endswith("bias") else 0.4) + ("norm" in name))
    if family == "mistral":
        model.generation_config.eos_token_id = [end, greedy(model, ids, 12)[6]]
    model.bfloat16().save_pretrained(folder, max_shard_size="5KB" if family == "qwen2" else "1GB")
    shutil.copy(root / "gpt2" / "tokenizer.json", folder)
    (folder / "tokenizer_config.json").write_text(json.dumps({"tokenizer_class": "PreTrainedTokenizerFast"}) + "\n")
    model = load(folder)
    result = model(torch.tensor([ids]), labels=torch.tensor([ids]))
    result.loss.backward()
    expected["families"][family] = {
        "loss": result.loss.item(),
        "firstGainGradient": rounded(model.model.layers[0].input_layernorm.weight.grad),
        "greedy": [greedy(model, tokenizer.encode(prompt), 12) for prompt in prompts],
    }

for family, changes in variants:
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(root / family, folder, dirs_exist_ok=True)
        file = Path(folder) / "config.json"
        file.write_text(json.dumps({**json.loads(file.read_text()), **changes}))
        expected["variants"].append({"family": family, "changes": changes, "lastLogits": rounded(load(folder)(torch.tensor([ids])).logits[0, -1, -8:])})

name = "HuggingFaceTB/SmolLM2-135M-Instruct"
real, words = load(name), AutoTokenizer.from_pretrained(name)
expected["smolLm2"] = []
for question in ["What is the capital of France?", "Write a haiku about rain."]:
    chat = words.apply_chat_template([{"role": "user", "content": question}], add_generation_prompt=True, tokenize=False)
    given = words.encode(chat)
    expected["smolLm2"].append({"question": question, "given": given, "answer": greedy(real, given, 20)})
(root / "llama.json").write_text(json.dumps(expected) + "\n")
