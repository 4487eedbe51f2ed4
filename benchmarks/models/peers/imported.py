"""The models that tutti imports from PyTorch. transformers loads only when a model needs it."""

import torch
from torch import nn
from torch.nn import functional as F


class Residual(nn.Module):
    def __init__(self, before, after):
        super().__init__()
        self.body = nn.Sequential(
            nn.GroupNorm(32, before), nn.SiLU(), nn.Conv2d(before, after, 3, padding=1),
            nn.GroupNorm(32, after), nn.SiLU(), nn.Conv2d(after, after, 3, padding=1),
        )  # fmt: skip
        self.skip = nn.Identity() if before == after else nn.Conv2d(before, after, 1)

    def forward(self, x):
        return self.body(x) + self.skip(x)


class GroupNormUNet(nn.Module):
    """A U-Net with the blocks of diffusion models."""

    def __init__(self):
        super().__init__()
        self.first = nn.Conv2d(3, 64, 3, padding=1)
        self.down = nn.ModuleList([Residual(64, 64), Residual(64, 128), Residual(128, 256)])
        self.middle = Residual(256, 256)
        self.up = nn.ModuleList([Residual(512, 128), Residual(256, 64), Residual(128, 64)])
        self.last = nn.Sequential(nn.GroupNorm(32, 64), nn.SiLU(), nn.Conv2d(64, 3, 3, padding=1))

    def forward(self, x):
        x, skips = self.first(x), []
        for block in self.down:
            skips.append(block(x))
            x = F.avg_pool2d(skips[-1], 2)
        x = self.middle(x)
        for block in self.up:
            x = block(torch.cat([F.interpolate(x, scale_factor=2), skips.pop()], 1))
        return self.last(x)


class Logits(nn.Module):
    def __init__(self, model):
        super().__init__()
        self.model = model

    def forward(self, x):
        return self.model(x).logits


def convnext_tiny():
    from transformers import ConvNextConfig, ConvNextForImageClassification

    return Logits(ConvNextForImageClassification(ConvNextConfig(num_labels=1000)))


def llama():
    from transformers import LlamaConfig, LlamaForCausalLM

    sizes = dict(vocab_size=16000, hidden_size=512, intermediate_size=1408, num_hidden_layers=6)
    return Logits(LlamaForCausalLM(LlamaConfig(**sizes, num_attention_heads=8, num_key_value_heads=4, use_cache=False)))


def token_loss(logits, target):
    return F.cross_entropy(logits.flatten(0, 1), target)


def export(model, x, path):
    torch.onnx.export(model.eval(), (x,), path, optimize=False, dynamic_shapes=({0: "batch"},), external_data=False, verbose=False)
