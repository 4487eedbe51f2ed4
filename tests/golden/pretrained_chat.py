"""Writes pretrained/chat.json: tiny tokenizers and templates in the styles of Llama, Mistral and Qwen, with the tokens of transformers.
It also records the scores of the tiny BERT for pairs of texts.

    python tests/golden/pretrained_chat.py
"""
import json
import tempfile
from pathlib import Path

from tokenizers import Regex, Tokenizer, decoders, models, normalizers, pre_tokenizers, processors, trainers
from transformers import AutoModelForSequenceClassification, AutoTokenizer, PreTrainedTokenizerFast

HERE = Path(__file__).parent / "pretrained"
TEXTS = ["I'M here, it's  12345 o'clock.\n\n  Ok?", " lead and trail ", "Gru\u0308ße 日本 😀 ²٣\u00a0x\r\n\ty", "a</s>b <|im_end|> c"]
CHATS = [
    [("user", "two plus two?"), ("assistant", "four")],
    [("system", "be short"), ("user", "four"), ("assistant", "four"), ("user", TEXTS[0]), ("assistant", "Grüße 😀\nok")],
]
WORDS = r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|DIGITS| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"

# It has no generation prompt, and puts the system message into the last message of the user.
INST = """{{- bos_token }}
{%- set users = messages | selectattr('role', 'equalto', 'user') | list %}
{%- for m in messages if m.role != 'system' %}
  {%- if (m.role == 'user') != (loop.index0 % 2 == 0) %}{{ raise_exception('roles must alternate') }}{% endif %}
  {%- if m.role == 'assistant' %}{{ ' ' + m.content | trim + eos_token }}
  {%- elif m.content == users[-1].content and messages[0].role == 'system' %}[INST] {{ messages[0].content }}: {{ m.content }} [/INST]
  {%- else %}[INST] {{ m.content }} [/INST]{% endif %}
{%- endfor %}"""
TURNS = """{% for m in messages %}<|im_start|>{{ m.role }}
THINK{{ m.content }}<|im_end|>
{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant
{% endif %}"""
# Only the last answer has its thoughts.
THINK = "{{ '<think></think>' if loop.last and m.role == 'assistant' else '' }}"


def trained(splitter, special, alphabet=()):
    tokenizer = Tokenizer(models.BPE())
    tokenizer.pre_tokenizer = splitter
    texts = [*TEXTS[:2], "two plus four be short user assistant"]
    tokenizer.train_from_iterator(texts, trainers.BpeTrainer(special_tokens=special, initial_alphabet=list(alphabet), show_progress=False))
    return tokenizer


def with_start(tokenizer):
    tokenizer.post_processor = processors.TemplateProcessing(single="<s> $A", special_tokens=[("<s>", tokenizer.token_to_id("<s>"))])
    return tokenizer


def pieces():
    tokenizer = with_start(trained(pre_tokenizers.Metaspace(), ["<unk>", "<s>", "</s>"]))
    tokenizer.normalizer = normalizers.Sequence([normalizers.Prepend("▁"), normalizers.Replace(" ", "▁")])
    tokenizer.decoder = decoders.Sequence([decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse(), decoders.Strip(" ", 1, 0)])
    file = {**json.loads(tokenizer.to_str()), "pre_tokenizer": None}
    file["model"].update(byte_fallback=True, unk_token="<unk>", fuse_unk=True)
    for byte in range(256):
        file["model"]["vocab"][f"<0x{byte:02X}>"] = len(file["model"]["vocab"])
    return file


def of_bytes(first, use_regex=False, normalizer=None, has_start=False):
    special = ["<|endoftext|>", "<s>", "</s>", "<|im_start|>", "<|im_end|>"]
    tokenizer = trained(pre_tokenizers.ByteLevel(False, use_regex=False), special, pre_tokenizers.ByteLevel.alphabet())
    tokenizer.pre_tokenizer = pre_tokenizers.Sequence([first, pre_tokenizers.ByteLevel(False, use_regex=use_regex)])
    tokenizer.normalizer, tokenizer.decoder = normalizer, decoders.ByteLevel()
    return json.loads((with_start(tokenizer) if has_start else tokenizer).to_str())


def words(digits):
    return pre_tokenizers.Split(Regex(WORDS.replace("DIGITS", digits)), "isolated")


def record(name, model_type, tokenizer, tokenizer_class, template, **more):
    settings = {"tokenizer_class": tokenizer_class, "bos_token": "<s>", "eos_token": "</s>", "chat_template": template, **more}
    files = {"config.json": {"model_type": model_type}, "tokenizer.json": tokenizer, "tokenizer_config.json": settings}
    with tempfile.TemporaryDirectory() as folder:
        for file, content in files.items():
            Path(folder, file).write_text(json.dumps(content))
        loaded = AutoTokenizer.from_pretrained(folder)
    chats = [[{"role": role, "content": content} for role, content in chat] for chat in CHATS]
    ids = lambda messages, **options: loaded.apply_chat_template(messages, return_dict=False, **options)
    return {
        "name": name,
        "files": files,
        "end": loaded.eos_token_id,
        "texts": {text: loaded.encode(text) for text in TEXTS},
        "chats": [{"messages": chat, "whole": ids(chat), "prompt": ids(chat[:-1], add_generation_prompt=True)} for chat in chats],
    }


def pairs():
    tokenizer = PreTrainedTokenizerFast(tokenizer_file=str(HERE / "bert-classifier/tokenizer.json"))
    model = AutoModelForSequenceClassification.from_pretrained(HERE / "bert-classifier").float()
    for pair in [("good film", "a bad story"), ("film", "good story " * 9), ("bad film " * 9, "good story " * 8), ("bad " * 9, "good " * 9)]:
        inputs = tokenizer(*pair, truncation=True, max_length=12, return_token_type_ids=True, return_tensors="pt")
        yield {"pair": pair, "logits": model(**inputs).logits[0].tolist()}


plain = TURNS.replace("THINK", "")
families = [
    record("Llama 2", "llama", pieces(), "LlamaTokenizer", INST, legacy=False),
    record("Llama 2 with legacy", "llama", pieces(), "LlamaTokenizer", INST, legacy=True),
    record("Mistral", "mistral", pieces(), "LlamaTokenizer", INST, legacy=False),
    record("Llama 3", "llama", of_bytes(words(r"\p{N}{1,3}"), has_start=True), "PreTrainedTokenizerFast", "{{ bos_token }}" + plain),
    record("SmolLM2", "llama", of_bytes(pre_tokenizers.Digits(True), True), "GPT2Tokenizer", plain),
    record("Qwen3", "qwen3", of_bytes(words(r"\p{N}"), normalizer=normalizers.NFC()), "Qwen2Tokenizer", TURNS.replace("THINK", THINK)),
]
(HERE / "chat.json").write_text(json.dumps({"families": families, "pairs": list(pairs())}, ensure_ascii=False, separators=(",", ":")) + "\n")
