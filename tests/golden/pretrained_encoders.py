"""Writes tiny random encoders to pretrained/, and what transformers computes with them and with real models to pretrained/encoders.json."""
import json
from pathlib import Path

import torch
import transformers
from tokenizers import BertWordPieceTokenizer, Tokenizer, models, pre_tokenizers, processors

root = Path(__file__).parent / "pretrained"
torch.set_num_threads(1)
torch.manual_seed(5)

words = "a the film story cast is was and not very good great fine bad dull poor , . ##s ##ly".split()
texts = ["a good film", "", "The story is NOT very good, and the cast was poorly dull. " * 2, "Greats! zebra é", "bad " * 100]
sizes = dict(vocab_size=5 + len(words), hidden_size=8, num_hidden_layers=2, num_attention_heads=2, intermediate_size=12)
quiet = dict(hidden_dropout_prob=0, attention_probs_dropout_prob=0)
labels = dict(id2label={0: "bad", 1: "good", 2: "fine"})

pieces = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", *words]
of_bert = BertWordPieceTokenizer({word: number for number, word in enumerate(pieces)})
of_roberta = Tokenizer(models.WordPiece({word: number for number, word in enumerate(["<s>", "<pad>", "</s>", "<unk>", "<mask>", *words])}, unk_token="<unk>"))
of_roberta.pre_tokenizer = pre_tokenizers.Whitespace()
of_roberta.post_processor = processors.RobertaProcessing(("</s>", 2), ("<s>", 0))

tiny = {
    "bert": (transformers.BertModel(transformers.BertConfig(**sizes, **quiet, max_position_embeddings=40)), of_bert),
    "bert-classifier": (
        transformers.BertForSequenceClassification(transformers.BertConfig(**sizes, **quiet, **labels, max_position_embeddings=40)),
        of_bert,
    ),
    "distilbert": (
        transformers.DistilBertForSequenceClassification(
            transformers.DistilBertConfig(vocab_size=len(pieces), dim=8, n_layers=2, n_heads=2, hidden_dim=12, max_position_embeddings=40, **labels)
        ),
        of_bert,
    ),
    "roberta": (
        transformers.RobertaForSequenceClassification(transformers.RobertaConfig(**sizes, **labels, max_position_embeddings=42, type_vocab_size=1)),
        of_roberta,
    ),
    "mpnet": (transformers.MPNetForMaskedLM(transformers.MPNetConfig(**sizes, max_position_embeddings=42)), of_roberta),
}


def rounded(values):
    return [float(f"{value:.7g}") for value in values.flatten().tolist()]


def batch_of(rows, padding):
    ids = torch.tensor([row + [padding] * (max(map(len, rows)) - len(row)) for row in rows])
    return dict(input_ids=ids, attention_mask=(ids != padding).long())


def outputs(model, batch, is_unit):
    if "Classification" in type(model).__name__:
        return model(**batch).logits
    mask = batch["attention_mask"][..., None]
    mean = (model.base_model(**batch).last_hidden_state * mask).sum(1) / mask.sum(1)
    return torch.nn.functional.normalize(mean) if is_unit else mean


expected = {"texts": texts, "tiny": {}, "real": {}}
for name, (model, tokenizer) in tiny.items():
    with torch.no_grad():
        for key, values in model.named_parameters():
            is_gain = "norm" in key.lower() and key.endswith("weight")
            # These values are exact in both 16-bit formats, which halve the files.
            values.copy_(((torch.randn_like(values) * (0.1 if key.endswith("bias") else 0.4) + is_gain) * 64).round() / 64)
    model.to({"roberta": torch.bfloat16, "bert": torch.float32}.get(name, torch.float16)).save_pretrained(root / name)
    model.float().eval()
    tokenizer.no_truncation()
    if name == "distilbert":
        (root / name / "vocab.txt").write_text("\n".join(pieces) + "\n")
    else:
        tokenizer.save(str(root / name / "tokenizer.json"), pretty=False)
    tokenizer.enable_truncation(40)
    batch = batch_of([tokenizer.encode(text).ids for text in texts], model.config.pad_token_id)
    expected["tiny"][name] = rounded(outputs(model, batch, name == "bert"))
    if name == "bert-classifier":
        optimizer, expected["losses"] = torch.optim.SGD(model.parameters(), lr=0.1), []
        for step in range(5):
            loss = model(**batch, labels=torch.tensor([1, 2, 0, 1, 0])).loss
            optimizer.zero_grad()
            loss.backward()
            optimizer.step()
            expected["losses"].append(loss.item())

modules = [{"type": f"sentence_transformers.models.{kind}"} for kind in ["Transformer", "Pooling", "Normalize"]]
(root / "bert" / "modules.json").write_text(json.dumps(modules) + "\n")
(root / "bert" / "README.md").write_text("---\nlicense: apache-2.0\n---\n\nA BERT with random weights, for tests.\n")

expected["realTexts"] = ["a quiet, moving film", "", "Ünïcödé 日本語 😀 don't\tsplit\u00a0THIS-one's 3.14?", "It drags on and on. " * 30]
for name, is_unit in {
    "sentence-transformers/all-MiniLM-L6-v2": True,
    "sentence-transformers/all-mpnet-base-v2": True,
    "intfloat/e5-small-v2": True,
    "FacebookAI/roberta-base": False,
    "distilbert/distilbert-base-uncased-finetuned-sst-2-english": False,
}.items():
    kind = transformers.AutoModelForSequenceClassification if "sst-2" in name else transformers.AutoModel
    model = kind.from_pretrained(name).eval()
    batch = batch_of(transformers.AutoTokenizer.from_pretrained(name)(expected["realTexts"])["input_ids"], model.config.pad_token_id)
    with torch.no_grad():
        expected["real"][name] = rounded(outputs(model, batch, is_unit)[:, :8])
(root / "encoders.json").write_text(json.dumps(expected) + "\n")
