"""Trains a pretrained model for a few steps with PyTorch, and prints the cost as JSON: `python steps.py CASE KIND STEPS`."""
import json
import sys
import time

import torch
from torch import nn

name, kind, steps = sys.argv[1], sys.argv[2], int(sys.argv[3])
skipped = 2
torch.set_num_threads(1)


def minilm():
    import transformers

    transformers.logging.set_verbosity_error()
    hub = "sentence-transformers/all-MiniLM-L6-v2"
    # tutti has no dropout inside the attention. Without it, PyTorch also uses its fused kernel.
    model = transformers.AutoModelForSequenceClassification.from_pretrained(hub, num_labels=2, attention_probs_dropout_prob=0)
    texts = [f"{row} " + "a quiet film " * 30 for row in range(32)]
    batch = transformers.AutoTokenizer.from_pretrained(hub)(texts, truncation=True, max_length=64, return_tensors="pt")
    return model, model.classifier, lambda: model(**batch).logits


class Block(nn.Module):
    def __init__(self, before, after):
        super().__init__()
        stride = 1 if before == after else 2
        self.conv1, self.bn1 = nn.Conv2d(before, after, 3, stride, 1, bias=False), nn.BatchNorm2d(after)
        self.conv2, self.bn2 = nn.Conv2d(after, after, 3, 1, 1, bias=False), nn.BatchNorm2d(after)
        self.downsample = nn.Identity() if stride == 1 else nn.Sequential(nn.Conv2d(before, after, 1, 2, bias=False), nn.BatchNorm2d(after))

    def forward(self, x):
        return (self.bn2(self.conv2(self.bn1(self.conv1(x)).relu_())) + self.downsample(x)).relu_()


def resnet():
    from collections import OrderedDict

    from huggingface_hub import hf_hub_download
    from safetensors.torch import load_file

    layers = OrderedDict(conv1=nn.Conv2d(3, 64, 7, 2, 3, bias=False), bn1=nn.BatchNorm2d(64), act=nn.ReLU(True), pool=nn.MaxPool2d(3, 2, 1))
    for number, (before, after) in enumerate([(64, 64), (64, 128), (128, 256), (256, 512)]):
        layers[f"layer{number + 1}"] = nn.Sequential(Block(before, after), Block(after, after))
    model = nn.Sequential(OrderedDict(**layers, mean=nn.AdaptiveAvgPool2d(1), flat=nn.Flatten(), fc=nn.Linear(512, 1000)))
    model.load_state_dict(load_file(hf_hub_download("timm/resnet18.a1_in1k", "model.safetensors")))
    model.fc = nn.Linear(512, 2)
    # PyTorch's convolutions are fastest with the channels last.
    model.to(memory_format=torch.channels_last)
    images = torch.rand(16, 3, 224, 224).contiguous(memory_format=torch.channels_last)
    return model, model.fc, lambda: model(images)


model, head, forward = {"minilm": minilm, "resnet": resnet}[name]()
model.train()
if kind != "all":
    model.requires_grad_(False)
    for module in model.modules():
        if isinstance(module, nn.BatchNorm2d):
            module.eval()
if kind == "adapters":
    import peft

    layers = [key for key, module in model.named_modules() if isinstance(module, (nn.Linear, nn.Conv2d)) and module is not head]
    peft.inject_adapter_in_model(peft.LoraConfig(r=8, lora_alpha=16, target_modules=layers), model)
head.requires_grad_(True)
optimizer = torch.optim.AdamW([p for p in model.parameters() if p.requires_grad], lr=1e-4, fused=True)

for step in range(skipped + steps):
    if step == skipped:
        started = time.process_time()
    scores = forward()
    nn.functional.cross_entropy(scores, torch.arange(len(scores)) % 2).backward()
    optimizer.step()
    optimizer.zero_grad()
# The peak that getrusage reports can be that of the parent process.
with open("/proc/self/status") as status:
    peak = next(int(line.split()[1]) * 1024 for line in status if line.startswith("VmHWM"))
print(json.dumps({"stepSeconds": (time.process_time() - started) / steps, "peakBytes": peak, "versions": {"torch": torch.__version__}}))
