"""Tiny image models in the formats of transformers and timm, and their outputs for one picture. Also the outputs of real models.

    python3 pretrained_images.py

It writes pretrained/<type>/, pretrained/picture.png and pretrained/images.json. It needs torch, transformers, timm and Pillow.
"""
import json
import sys
from pathlib import Path
from unittest.mock import MagicMock

import numpy as np
import torch
import transformers as hf
from PIL import Image
from safetensors.torch import save_file

HERE = Path(__file__).parent / 'pretrained'
HERE.mkdir(exist_ok=True)
MEAN, STD = [0.485, 0.456, 0.406], [0.229, 0.224, 0.225]
LABELS = {'id2label': {0: 'cat', 1: 'dog', 2: 'bird'}}
torch.manual_seed(1)
torch.set_grad_enabled(False)
expected = {}

y, x = np.mgrid[:45, :67]
planes = [128 + 120 * np.sin(x / 5 + y / 9), 255 * ((x // 6 + y // 7) % 2), (x * y * 3) % 256]
picture = Image.fromarray(np.stack(planes, -1).astype(np.uint8))
picture.save(HERE / 'picture.png', optimize=True)


def short(values):
    return [float(f'{value:.6g}') for value in values.flatten()[:16]]


def randomised(model):
    """Gives every tensor its own values, so that two exchanged tensors change the output."""
    for name, tensor in model.state_dict().items():
        if not tensor.is_floating_point():
            continue
        if tensor.dim() == 1:
            tensor.normal_(0, 0.2) if name.endswith(('bias', 'mean')) else tensor.uniform_(0.5, 1.5)
        else:
            tensor.normal_(0, 0.5 if tensor.dim() == 3 else 1.2 * tensor[0].numel() ** -0.5)
    return model.eval()


def output(model, processor, **options):
    result = model(processor(picture, return_tensors='pt').pixel_values, **options)
    if hasattr(result, 'logits'):
        return short(result.logits)
    return short(result.pooler_output if model.config.model_type == 'resnet' else result.last_hidden_state[:, 0])


def write(name, model, processor):
    randomised(model).save_pretrained(HERE / name)
    processor.save_pretrained(HERE / name)
    expected[name] = output(model, processor)
    return model


def square(side):
    return {'height': side, 'width': side}


convnext = hf.ConvNextImageProcessorPil(size={'shortest_edge': 32}, image_mean=MEAN, image_std=STD)
write('resnet', hf.ResNetForImageClassification(hf.ResNetConfig(embedding_size=4, hidden_sizes=[12, 16], depths=[1, 2], **LABELS)), convnext)
write('resnet-body', hf.ResNetModel(hf.ResNetConfig(embedding_size=4, hidden_sizes=[4, 6], depths=[1, 1], layer_type='basic')), convnext)

small = dict(hidden_size=8, num_hidden_layers=2, num_attention_heads=2, patch_size=4)
vit = hf.ViTForImageClassification(hf.ViTConfig(**small, intermediate_size=12, image_size=16, **LABELS))
write('vit', vit, hf.ViTImageProcessorPil(size=square(16)))
expected['vit at 26'] = output(vit, hf.ViTImageProcessorPil(size=square(26)), interpolate_pos_encoding=True)

bit = hf.BitImageProcessorPil(size={'shortest_edge': 15}, crop_size=square(12), image_mean=MEAN, image_std=STD)
write('dinov2', hf.Dinov2Model(hf.Dinov2Config(**small, mlp_ratio=2, image_size=20)), bit)
small['num_hidden_layers'] = 1
write('dinov2-classifier', hf.Dinov2ForImageClassification(hf.Dinov2Config(**small, mlp_ratio=1, image_size=12, **LABELS)), bit)

for name, kind, processor in [
    ('microsoft/resnet-50', hf.ResNetForImageClassification, hf.ConvNextImageProcessorPil),
    ('google/vit-base-patch16-224', hf.ViTForImageClassification, hf.ViTImageProcessorPil),
    ('facebook/dinov2-small', hf.Dinov2Model, hf.BitImageProcessorPil),
]:
    expected[f'hf:{name}'] = output(kind.from_pretrained(name), processor.from_pretrained(name))

# timm imports torchvision, but its ResNets do not use it.
for part in ['', '.ops', '.ops.misc', '.transforms', '.transforms.functional', '.models', '.models.feature_extraction', '.datasets']:
    sys.modules[f'torchvision{part}'] = MagicMock(FrozenBatchNorm2d=type('FrozenBatchNorm2d', (), {}))
import timm  # noqa: E402


def timm_output(model, config):
    """The evaluation transform of timm: torchvision's Resize, CenterCrop and Normalize."""
    side = config['input_size'][1]
    height = int(side / config['crop_pct'])
    width = int(height * picture.width / picture.height)
    top, left = round((height - side) / 2), round((width - side) / 2)
    cropped = picture.resize((width, height), Image.BICUBIC).crop((left, top, left + side, top + side))
    pixels = (np.asarray(cropped) / 255 - config['mean']) / config['std']
    return short(model(torch.tensor(pixels, dtype=torch.float32).permute(2, 0, 1)[None]))


tiny = timm.models.ResNet(timm.models.resnet.BasicBlock, [1, 2, 1, 1], num_classes=3, channels=(4, 4, 4, 6))
tiny.conv1, tiny.bn1 = torch.nn.Conv2d(3, 4, 7, 2, 3, bias=False), torch.nn.BatchNorm2d(4)
tiny.layer1[0] = timm.models.resnet.BasicBlock(4, 4)
config = {'input_size': [3, 32, 32], 'interpolation': 'bicubic', 'crop_pct': 0.9, 'crop_mode': 'center', 'mean': MEAN, 'std': STD}
(HERE / 'timm-resnet').mkdir(exist_ok=True)
save_file(randomised(tiny).state_dict(), HERE / 'timm-resnet/model.safetensors')
(HERE / 'timm-resnet/config.json').write_text(json.dumps({'architecture': 'resnet12', 'num_classes': 3, 'pretrained_cfg': config}) + '\n')
expected['timm-resnet'] = timm_output(tiny, config)

for name in ['timm/resnet18.a1_in1k', 'timm/resnet50.a1_in1k']:
    real = timm.create_model(f'hf-hub:{name}', pretrained=True).eval()
    expected[f'hf:{name}'] = timm_output(real, real.pretrained_cfg)

(HERE / 'images.json').write_text('{\n' + ',\n'.join(f'{json.dumps(key)}: {json.dumps(value)}' for key, value in expected.items()) + '\n}\n')
