"""Changes the settings of the tiny models, and writes the embeddings and tokens of Python to pretrained/settings.json."""
import base64
import json
import shutil
import struct
import tempfile
from pathlib import Path

from sentence_transformers import SentenceTransformer
from tokenizers import Tokenizer
from transformers import AutoTokenizer

root = Path(__file__).parent / "pretrained"
texts = ["A Good film, fíne zebra 日本 story", "the cast was dull " * 12 + "not great"]


def modules(pooling):
    paths = {"Transformer": "", "Pooling": pooling, "Normalize": "2_Normalize"}
    return [dict(name=kind, path=path, type=f"sentence_transformers.models.{kind}") for kind, path in paths.items()]


def changed(model, *changes):
    folder = Path(shutil.copytree(root / model, Path(tempfile.mkdtemp(dir=scratch.name)) / model))
    for name, content in [file for files in changes for file in files.items()]:
        path = folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(json.dumps(json.loads(path.read_text()) | content if path.exists() and isinstance(content, dict) else content))
    return str(folder)


def character_map(rules):
    """A double-array trie of SentencePiece, with a block of 256 units for each node."""
    units, blocks, replacements = [256 << 10] + [0] * 511, {b"": 256}, b""
    for old, new in rules.items():
        key = old.encode()
        for end in range(1, len(key) + 1):
            if key[:end] not in blocks:
                place, blocks[key[:end]] = blocks[key[: end - 1]] ^ key[end - 1], len(units)
                units[place] = (place ^ len(units)) << 10 | (end == len(key)) << 8 | key[end - 1]
                units += [0] * 256
        units[blocks[key]] = 1 << 31 | len(replacements)
        replacements += new.encode() + b"\0"
    return base64.b64encode(struct.pack(f"<{len(units) + 1}I", 4 * len(units), *units) + replacements).decode()


scratch = tempfile.TemporaryDirectory()
tokenizer, sentences, prompts = "tokenizer_config.json", "sentence_bert_config.json", "config_sentence_transformers.json"
usual = {"modules.json": modules("1_Pooling"), "1_Pooling/config.json": dict(embedding_dimension=8, pooling_mode="mean"), sentences: {}}
expected = dict(texts=texts, usual=usual, embeddings=[], tokens=[], steps=[])

for files in [
    {tokenizer: dict(model_max_length=8)},
    {tokenizer: dict(max_len=9)},
    {tokenizer: dict(model_max_length=8), sentences: dict(max_seq_length=12)},
    {tokenizer: dict(model_max_length=10**30, truncation_side="left")},
    {"tokenizer.json": dict(truncation=dict(direction="Left", max_length=5, strategy="LongestFirst", stride=0))},
    {tokenizer: dict(do_lower_case=False), sentences: dict(do_lower_case=True)},
    {prompts: dict(prompts=dict(query="the story "), default_prompt_name="query")},
    {prompts: dict(truncate_dim=3)},
    {"config.json": dict(is_decoder=True)},
    {"config.json": dict(is_decoder=True, is_causal=False)},
    {"modules.json": modules("pool"), "pool/config.json": dict(embedding_dimension=8, pooling_mode="cls")},
]:
    values = SentenceTransformer(changed("bert", usual, files)).encode(texts)
    expected["embeddings"].append(dict(files=files, values=[round(value, 6) for value in values.flatten().tolist()]))

for model, files in [
    ("bert", {tokenizer: dict(do_lower_case=False)}),
    ("bert", {tokenizer: dict(do_lower_case=False, tokenizer_class="PreTrainedTokenizerFast")}),
    ("bert", {tokenizer: dict(strip_accents=False, tokenize_chinese_chars=False)}),
    ("bert", {tokenizer: dict(unk_token="[MASK]", do_basic_tokenize=False, never_split=["film,"])}),
    ("bert", {tokenizer: dict(added_tokens_decoder={25: dict(content="good film", special=False)})}),
    ("bert", {"added_tokens.json": dict(zebra=25)}),
    ("bert", {"special_tokens_map.json": dict(additional_special_tokens=["Good"])}),
    ("distilbert", {"added_tokens.json": dict(zebra=25), tokenizer: dict(do_lower_case=False, cls_token="[MASK]")}),
    ("gpt2", {tokenizer: dict(add_prefix_space=True, add_bos_token=True)}),
]:
    text = "a film" if model == "gpt2" else texts[0]
    ids = AutoTokenizer.from_pretrained(changed(model, files))(text)["input_ids"]
    expected["tokens"].append(dict(model=model, files=files, text=text, ids=ids))

bert = dict(type="BertNormalizer", clean_text=True, handle_chinese_chars=True, strip_accents=None, lowercase=True)
for normalizer, splitter, text in [
    (bert, dict(type="BertPreTokenizer"), "ΟΔΟΣ οδος a\U00020bb7b"),
    (dict(type="Lowercase"), dict(type="Whitespace"), "ΟΔΟΣ, größer"),
    (None, dict(type="WhitespaceSplit"), "a\ufeffb\x85c"),
    (None, dict(type="ByteLevel", add_prefix_space=False, trim_offsets=True), "a \ufeffb \x85c!\x85 d"),
    (dict(type="Precompiled", precompiled_charsmap=character_map({"e\u0323": "\u1eb9"})), dict(type="WhitespaceSplit"), "e\u0323\u0302 a\u0301"),
]:
    model = dict(type="WordLevel", unk_token="?", vocab={"?": 0})
    description = dict(added_tokens=[], normalizer=normalizer, pre_tokenizer=splitter, post_processor=None, decoder=None, model=model)
    steps = Tokenizer.from_str(json.dumps(description))
    for word, _ in steps.pre_tokenizer.pre_tokenize_str(steps.normalizer.normalize_str(text) if normalizer else text):
        model["vocab"].setdefault(word, len(model["vocab"]))
    text += " unknown"
    expected["steps"].append(dict(description=description, text=text, ids=Tokenizer.from_str(json.dumps(description)).encode(text).ids))

(root / "settings.json").write_text(json.dumps(expected) + "\n")
