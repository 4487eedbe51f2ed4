"""Writes a tiny T5 and a tiny GPT-NeoX as ONNX into pretrained/, with the losses and the greedy answers of transformers.

    python tests/golden/pretrained_onnx_text.py
"""
import json
import shutil
from pathlib import Path

import onnx
import torch
import transformers as hf

HERE = Path(__file__).parent / "pretrained"
PROMPTS, ANSWER, END = ["once upon", "the end", "a"], " a time", 36
tokenizer = hf.PreTrainedTokenizerFast(tokenizer_file=str(HERE / "gpt2/tokenizer.json"))


def write(name, model, inputs):
    folder = HERE / name
    (folder / "onnx").mkdir(parents=True, exist_ok=True)
    model.eval()
    for parameter in model.parameters():
        parameter.data += 0.3 * torch.randn_like(parameter)
    example = {key: torch.ones(2, length, dtype=torch.long) for key, length in inputs.items()}
    shapes = {key: {0: "batch"} for key in example}
    file = torch.onnx.export(model, (), kwargs=example, optimize=False, dynamic_shapes=shapes, verbose=False).model_proto
    for node in file.graph.node:
        del node.metadata_props[:]
    onnx.save(file, folder / "onnx/model.onnx")
    model.config.architectures = [type(model).__name__]
    model.config.save_pretrained(folder)
    shutil.copy(HERE / "gpt2/tokenizer.json", folder)

    answers, losses = [], []
    answer = tokenizer.encode(ANSWER) + [END]
    for prompt in map(tokenizer.encode, PROMPTS):
        has_encoder = model.config.is_encoder_decoder
        made = model.generate(torch.tensor([prompt]), max_new_tokens=6, do_sample=False)[0].tolist()
        answers.append((made[1 if has_encoder else len(prompt):] + [END] * 6)[:6])
        tokens, labels = (prompt, answer) if has_encoder else (prompt + answer, [-100] * len(prompt) + answer)
        losses.append(model(torch.tensor([tokens]), labels=torch.tensor([labels])).loss)
    return {"name": name, "prompts": PROMPTS, "answer": ANSWER, "greedy": answers, "perplexity": torch.stack(losses).mean().exp().item()}


torch.manual_seed(1)
common = dict(vocab_size=38, eos_token_id=END, pad_token_id=37, use_cache=False, attn_implementation="eager")
t5 = hf.T5Config(d_model=16, d_kv=8, d_ff=16, num_layers=1, num_heads=2, decoder_start_token_id=37, **common)
neox = hf.GPTNeoXConfig(hidden_size=16, intermediate_size=16, num_hidden_layers=1, num_attention_heads=2, **common)
results = [
    write("t5-onnx", hf.T5ForConditionalGeneration(t5), {"input_ids": 12, "attention_mask": 12, "decoder_input_ids": 10}),
    write("neox-onnx", hf.GPTNeoXForCausalLM(neox), {"input_ids": 24, "attention_mask": 24}),
]
(HERE / "onnx-text.json").write_text(json.dumps(results) + "\n")
