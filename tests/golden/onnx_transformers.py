"""
Tiny models of transformers as ONNX files, and what PyTorch says they compute: onnx-transformers/ beside this script.

    python3 tests/golden/onnx_transformers.py        (torch 2.13, transformers 5, onnx 1.23, onnxscript 0.7)

Names that end in -20 come from the newer exporter. The two exporters index the attention mask in different ways.
"""

import json
import pathlib
import warnings

import onnx
import torch
import transformers as t

warnings.filterwarnings("ignore")
folder = pathlib.Path(__file__).parent / "onnx-transformers"
folder.mkdir(exist_ok=True)
cases = []


class FirstOutput(torch.nn.Module):
    def __init__(self, model, names):
        super().__init__()
        self.model, self.names = model, names

    def forward(self, *inputs):
        return self.model(**dict(zip(self.names, inputs)))[0]


def export(name, model, inputs, output="last_hidden_state", free=True):
    path = folder / f"{name}.onnx"
    for parameter in model.parameters():
        parameter.data += 0.3 * torch.randn_like(parameter)
    names, values = list(inputs), tuple(inputs.values())
    module = FirstOutput(model, names).eval()
    axes = {0: "batch", 1: "sequence"} if "input_ids" in inputs else {0: "batch"}
    if name.endswith("-20"):
        options = {"dynamo": True, "external_data": False, "verbose": False, "dynamic_shapes": (tuple(axes for _ in names),)}
    else:
        options = {"dynamo": False, "opset_version": 17, "dynamic_axes": {each: axes for each in names} if free else None}
    torch.onnx.export(module, values if free else tuple(each[:1] for each in values), path, input_names=names, output_names=[output], **options)
    file = onnx.load(path)
    for part in [*file.graph.node, *file.graph.input, *file.graph.output, *file.graph.initializer, file.graph, file]:
        part.doc_string = ""
        del part.metadata_props[:]
    del file.graph.value_info[:]
    onnx.save(file, path)
    flat = lambda tensor: [round(each, 6) for each in tensor.flatten().tolist()]
    with torch.no_grad():
        expected = flat(module(*values))
    cases.append({"name": name, "isFree": free and 1 in axes, "inputs": {key: flat(value) for key, value in inputs.items()}, "output": expected})


torch.manual_seed(1)
tokens = torch.tensor([[2, 5, 9, 7, 6, 3], [2, 11, 8, 3, 1, 1], [2, 10, 3, 1, 1, 1]])
text = {"input_ids": tokens, "attention_mask": (tokens != 1).long()}
size = {"hidden_size": 8, "num_hidden_layers": 1, "num_attention_heads": 2}
encoder = {**size, "vocab_size": 12, "intermediate_size": 12, "max_position_embeddings": 20, "pad_token_id": 1}
gpt2 = {"vocab_size": 12, "n_embd": 8, "n_layer": 1, "n_head": 2, "n_positions": 20, "use_cache": False, "bos_token_id": 2, "eos_token_id": 3}
export("bert", t.BertModel(t.BertConfig(**encoder)), text)
export("bert-20", t.BertModel(t.BertConfig(**encoder)), text)
export("bert-fixed", t.BertModel(t.BertConfig(**encoder)), text, free=False)
export("roberta", t.RobertaModel(t.RobertaConfig(**encoder)), text)
electra = t.ElectraForSequenceClassification(t.ElectraConfig(**encoder, embedding_size=4, num_labels=3))
export("electra", electra, {**text, "token_type_ids": 0 * tokens}, "logits")
export("gpt2", t.GPT2LMHeadModel(t.GPT2Config(**gpt2)), text, "logits")
export("gpt2-20", t.GPT2LMHeadModel(t.GPT2Config(**gpt2)), text, "logits")
export("dinov2", t.Dinov2Model(t.Dinov2Config(**size, image_size=10, patch_size=2, num_channels=1)), {"pixel_values": torch.randn(3, 1, 6, 6)})
(folder / "cases.json").write_text(json.dumps(cases, separators=(",", ":")) + "\n")
