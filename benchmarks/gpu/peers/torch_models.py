"""The models of the cases in PyTorch. Each takes the rows as they are stored. The libraries are imported late, because that takes seconds."""

import sys
from pathlib import Path

import torch
from side import PADDING_TOKEN
from torch import nn
from torch.nn import functional as F

sys.path.append(str(Path(__file__).resolve().parents[2] / "models" / "peers"))
import networks  # noqa: E402


class FromBytes(nn.Module):
    """Flips, shifts and scales images on the device."""

    def __init__(self, body, case):
        super().__init__()
        self.body = body
        self.scale, self.offset = case["imageScale"]["scale"], case["imageScale"]["shift"]
        self.most = case.get("augmentation", {}).get("shift", 0)

    def forward(self, images):
        if self.training and self.most:
            images = flip_and_shift(images, self.most)
        if images.ndim == 4:
            images = images.contiguous(memory_format=torch.channels_last)
        return self.body(images * self.scale + self.offset)


def flip_and_shift(images, most):
    count, _, side, _ = images.shape
    device = images.device
    places = torch.arange(side, device=device)
    down, right = torch.randint(2 * most + 1, (2, count, 1), device=device)
    columns = right + torch.where(torch.rand(count, 1, device=device) < 0.5, side - 1 - places, places)
    padded = F.pad(images, (most,) * 4).permute(0, 2, 3, 1)
    picked = padded[torch.arange(count, device=device)[:, None, None], (down + places)[:, :, None], columns[:, None, :]]
    return picked.permute(0, 3, 1, 2)


class Lstm(nn.Module):
    """Its state stays at one address, so that a CUDA graph carries it from batch to batch."""

    def __init__(self, words, batch_size, width=200):
        super().__init__()
        self.embedding = nn.Embedding(words, width)
        self.lstm = nn.LSTM(width, width, 2, batch_first=True)
        self.out = nn.Linear(width, words)
        self.register_buffer("state", torch.zeros(2, 2, batch_size, width))

    def forward(self, tokens):
        # Autocast would convert and pack the weights in every step, so cuDNN uses TF32 here.
        with torch.autocast(tokens.device.type, enabled=False):
            outputs, state = self.lstm(self.embedding(tokens), tuple(self.state.clone()))
        with torch.no_grad():
            torch.stack(state, out=self.state)
        return self.out(outputs)


class Clicks(nn.Module):
    """Its gradients are dense, because a CUDA graph cannot capture sparse ones. With Adagrad, both give the same update."""

    def __init__(self, ids, fields, width=16):
        super().__init__()
        self.deep, self.wide = nn.Embedding(ids, width), nn.Embedding(ids, 1)
        nn.init.normal_(self.deep.weight, std=0.01)
        nn.init.zeros_(self.wide.weight)
        self.layers = networks.perceptron(fields * width, 128, 64, 1)

    def forward(self, ids):
        return self.layers(self.deep(ids).flatten(1))[:, 0] + self.wide(ids).sum((1, 2))


class Encoder(nn.Module):
    def __init__(self, folder):
        from transformers import AutoModelForSequenceClassification

        super().__init__()
        self.body = AutoModelForSequenceClassification.from_pretrained(folder, attn_implementation="sdpa")

    def forward(self, tokens):
        return self.body(tokens, attention_mask=tokens != PADDING_TOKEN).logits


class Decoder(nn.Module):
    """With a rank, its weights stay frozen in bfloat16, and all dense layers of its blocks get adapters."""

    def __init__(self, folder, rank=None):
        from transformers import AttentionInterface, AutoModelForCausalLM
        from transformers.integrations.sdpa_attention import sdpa_attention_forward

        super().__init__()
        # While it is compiled, transformers builds a causal mask, which rules out flash attention. Under another name, SDPA gets no mask.
        AttentionInterface.register("unmasked", sdpa_attention_forward)
        dtype = torch.bfloat16 if rank else torch.float32
        body = AutoModelForCausalLM.from_pretrained(folder, dtype=dtype, attn_implementation="unmasked")
        self.body = with_adapters(body, rank) if rank else body

    def forward(self, tokens):
        return self.body(input_ids=tokens, use_cache=False).logits


def with_adapters(body, rank):
    from peft import LoraConfig, get_peft_model

    layers = ["q_proj", "k_proj", "v_proj", "o_proj", "gate_proj", "up_proj", "down_proj"]
    adapted = get_peft_model(body, LoraConfig(task_type="CAUSAL_LM", r=rank, lora_alpha=2 * rank, target_modules=layers))
    # peft would convert the input of each adapter to float32, and autocast would convert it back.
    for module in adapted.modules():
        if hasattr(module, "cast_input_dtype_enabled"):
            module.cast_input_dtype_enabled = False
    return adapted


def resnet50():
    import torchvision

    return torchvision.models.resnet50()


def new_model(folder, case, device):
    builders = {
        "gpt2": lambda: Decoder(folder / "model"),
        "llama": lambda: Decoder(folder / "model", case["rank"]),
        "bert": lambda: Encoder(folder / "model"),
        "resnet-50": lambda: FromBytes(resnet50(), case).to(memory_format=torch.channels_last),
        "resnet-20": lambda: FromBytes(networks.resnet20(), case).to(memory_format=torch.channels_last),
        "mlp": lambda: FromBytes(networks.perceptron(784, 512, 256, 10), case),
        "lstm": lambda: Lstm(case["ids"], case["batchSize"]),
        "clicks": lambda: Clicks(case["ids"], case["rowShape"][0]),
    }
    return builders[case["name"]]().to(device).train()


def loss_of(model, features, target):
    output = model(features)
    if output.ndim == 1:
        return F.binary_cross_entropy_with_logits(output, target.float())
    return F.cross_entropy(output.flatten(0, -2), target.flatten())
