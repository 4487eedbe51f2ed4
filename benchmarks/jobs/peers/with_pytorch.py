"""Trains tutti's default network for speech, masks or boxes with PyTorch and a DataLoader: with_pytorch.py KIND FILES OUT."""
import contextlib
import csv
import json
import random
import sys
import wave
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from PIL import Image
from torch import nn

kind, files, out = sys.argv[1], json.loads(sys.argv[2]), Path(sys.argv[3])
folder = Path(files['path'])
random.seed(1)
torch.manual_seed(1)


def unit(inputs, outputs, kernel, **options):
    return nn.Sequential(nn.Conv2d(inputs, outputs, kernel, bias=False, **options), nn.BatchNorm2d(outputs), nn.ReLU(inplace=True))


class Residual(nn.Sequential):
    def forward(self, x):
        return x + super().forward(x)


class Pyramid(nn.Module):
    def __init__(self, finest, last):
        super().__init__()
        body, head = [3, 16, 32, 48, 64, 96], [16, 32, 48, 48, 96]
        self.stages = nn.ModuleList(nn.Sequential(unit(a, b, 3, stride=2, padding=1)) for a, b in zip(body, body[1:]))
        for stage, width in zip(self.stages[2:], body[3:]):
            stage.append(Residual(unit(width, width, 3, padding=1)))
        self.joins = nn.ModuleList()
        for level in range(3, finest - 1, -1):
            width = head[level]
            narrowed = [nn.Identity() if other == width else unit(other, width, 1) for other in (head[level + 1], body[level + 1])]
            self.joins.append(nn.ModuleList([*narrowed, unit(width, width, 3, padding=1)]))
        self.last = last

    def forward(self, x):
        levels = [x := stage(x) for stage in self.stages]
        for (coarse, fine, mix), level in zip(self.joins, levels[3::-1]):
            x = mix(F.interpolate(coarse(x), scale_factor=2) + fine(level))
        return self.last(x)


def pixels(name, size):
    return torch.from_numpy(np.array(Image.open(folder / name).resize(size, Image.BILINEAR))).permute(2, 0, 1) / 255


def shifted(planes, down, right, blank=0):
    return F.pad(planes, (right, -right, down, -down), value=blank)


def moved(image, target, stride, blank, signs=1):
    if random.random() < 0.5:
        image, target = image.flip(-1), target.flip(-1) * signs
    most = image.shape[1] // 8 // stride
    down, right = random.randint(-most, most), random.randint(-most, most)
    return shifted(image, stride * down, stride * right), shifted(target, down, right, blank)


class Speech:
    batch, letters, frames = 8, ' abcd', 144

    def __init__(self):
        self.rows = list(csv.DictReader(open(folder / 'list.csv')))
        blocks = [Residual(unit(64, 64, (1, 5), dilation=(1, gap), padding=(0, 2 * gap))) for gap in (1, 2, 4, 8)]
        start = [unit(1, 16, (3, 5), stride=(2, 3), padding=(1, 2)), unit(16, 32, 3, stride=(2, 1), padding=1), unit(32, 64, (10, 1))]
        self.model = nn.Sequential(*start, *blocks, nn.Dropout(0.1), nn.Conv2d(64, 6, 1))
        self.model[-1].bias.data[0] = 3
        corners = 700 * (10 ** (np.linspace(31.75, 2840, 42) / 2595) - 1) * 512 / 16000
        self.filters = torch.tensor(np.array([np.interp(range(257), corners[at : at + 3], [0, 1, 0]) for at in range(40)])).float()
        self.window = torch.hann_window(400)

    def read(self, row):
        with wave.open(str(folder / row['path'])) as file:
            samples = torch.from_numpy(np.frombuffer(file.readframes(file.getnframes()), np.int16) / np.float32(32768))
        hop = max(160, len(samples) // self.frames + 1)
        levels = 10 * (self.filters @ torch.stft(samples, 512, hop, 400, self.window, return_complex=True).abs() ** 2).log10()
        return F.pad((1 + (levels - levels.max()) / 70).clamp(0), (0, self.frames - levels.shape[1]))[None]

    def __getitem__(self, row):
        numbers = torch.tensor([self.letters.find(letter) + 1 for letter in row['sentence'].ljust(20, '.')])
        return shifted(self.read(row), random.randint(-2, 2), random.randint(-2, 2)), numbers

    def loss(self, output, target):
        scores = output[:, :, 0].permute(2, 0, 1).log_softmax(2)
        return F.ctc_loss(scores, target, torch.full([len(target)], len(scores)), (target > 0).sum(1), reduction='sum') / len(target)

    def score(self, rows, outputs):
        import jiwer

        texts = [''.join(self.letters[best - 1] for best in each[:, 0].argmax(0).unique_consecutive().tolist() if best) for each in outputs]
        return jiwer.wer([row['sentence'] for row in rows], texts)


class Masks:
    batch = 8

    def __init__(self):
        self.rows = list(csv.DictReader(open(folder / 'masks.csv')))
        self.model = Pyramid(0, nn.Conv2d(16, 3, 1))

    def read(self, row):
        return pixels(row['image'], (192, 128))

    def classes(self, row, size):
        return torch.from_numpy(np.array(Image.open(folder / row['mask']).resize(size, Image.NEAREST)) // 100).long()

    def __getitem__(self, row):
        return moved(self.read(row), self.classes(row, (96, 64)), 2, -1)

    def loss(self, output, target):
        return F.cross_entropy(output, target, ignore_index=-1)

    def score(self, rows, outputs):
        counts = 0
        for row, logits in zip(rows, outputs):
            best = F.interpolate(logits[None], (320, 480), mode='bilinear')[0].max(0).indices
            counts += torch.bincount((3 * self.classes(row, (480, 320)) + best).flatten(), minlength=9).view(3, 3)
        return (counts.diag() / (counts.sum(0) + counts.sum(1) - counts.diag())).mean().item()


class Boxes:
    batch, cell = 8, np.array([15, 16, 15, 16])

    def __init__(self):
        from pycocotools.coco import COCO

        self.coco = COCO(folder / 'annotations.json')
        self.rows = list(self.coco.imgs.values())
        last = nn.Conv2d(48, 6, 1)
        nn.init.normal_(last.weight, std=0.01)
        last.bias.data = torch.tensor([-3.0, -3, 0, 0, 1, 1])
        self.model = Pyramid(2, nn.Sequential(unit(48, 48, 3, padding=1), last))

    def read(self, row):
        return pixels(row['file_name'], (256, 160))

    def __getitem__(self, row):
        """The planes of the grid are the heat of both classes, the weight, and the four numbers of the box."""
        grid = np.zeros((7, 20, 32), np.float32)
        for box in self.coco.imgToAnns[row['id']]:
            x, y, width, height = box['bbox'] / self.cell
            right, down = np.meshgrid(x + width / 2 - 0.5 - np.arange(32), y + height / 2 - 0.5 - np.arange(20))
            heat = np.exp(-0.5 * ((right / np.clip(width / 7, 0.5, 1.5)) ** 2 + (down / np.clip(height / 7, 0.5, 1.5)) ** 2))
            heat /= heat.max()
            planes = [heat * (box['category_id'] == 7), heat * (box['category_id'] == 14), heat**2 / (heat**2).sum(), right, down]
            np.copyto(grid, np.broadcast_arrays(*planes, np.log(width), np.log(height)), where=heat > grid[:2].max(0).clip(0.01))
        return moved(self.read(row), torch.from_numpy(grid), 8, 0, torch.tensor([1, 1, 1, -1, 1, 1, 1])[:, None, None])

    def loss(self, output, grid):
        logits, heat = output[:, :2], grid[:, :2]
        classes = (logits.sigmoid() - heat) ** 2 * F.binary_cross_entropy_with_logits(logits, heat, reduction='none')
        errors = (output[:, 2:] - grid[:, 3:]).abs() * grid[:, 2:3]
        return (classes + errors[:, :2] * 2 * (-grid[:, 5:].relu()).exp() + errors[:, 2:]).sum() / len(grid)

    def score(self, rows, outputs):
        from pycocotools.cocoeval import COCOeval

        found = []
        for row, output in zip(rows, outputs):
            scores = output[:2].sigmoid()
            for label, y, x in ((scores == F.max_pool2d(scores, 3, 1, 1)) & (scores > 0.01)).nonzero().tolist():
                way, size = output[2:4, y, x].numpy(), output[4:, y, x].exp().numpy()
                box = [*([x + 0.5, y + 0.5] + way - size / 2), *size] * self.cell
                found.append(dict(image_id=row['id'], category_id=7 * (label + 1), bbox=list(box), score=scores[label, y, x].item()))
        self.coco.dataset['info'] = {}
        for box in self.coco.anns.values():
            box.update(iscrowd=0, area=1)
        scores = COCOeval(self.coco, self.coco.loadRes(found), 'bbox')
        scores.params.imgIds = [row['id'] for row in rows]
        scores.evaluate()
        scores.accumulate()
        scores.summarize()
        return scores.stats[1]


def fit(task):
    random.shuffle(task.rows)
    test, train = task.rows[: len(task.rows) // 5], task.rows[len(task.rows) // 5 :]
    torch.set_num_threads(2)
    rows = torch.utils.data.Subset(task, train)
    loader = torch.utils.data.DataLoader(rows, task.batch, shuffle=True)
    model = task.model.to(memory_format=torch.channels_last)
    optimizer = torch.optim.AdamW(model.parameters(), 0.005, weight_decay=0.05, fused=True)
    steps = files['epochs'] * len(loader)
    schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: min(1, (step + 1) / 30) * (1 + np.cos(np.pi * step / steps)) / 2)
    for _ in range(files['epochs']):
        for inputs, target in loader:
            optimizer.zero_grad()
            task.loss(model(inputs), target).backward()
            optimizer.step()
            schedule.step()
    torch.save(model.eval().state_dict(), out / f'{kind}.pt')
    with torch.no_grad():
        batches = torch.utils.data.DataLoader([task.read(row) for row in test], task.batch)
        return task.score(test, torch.cat([model(inputs) for inputs in batches]))


with contextlib.redirect_stdout(sys.stderr):
    score = fit(dict(speech=Speech, masks=Masks, boxes=Boxes)[kind]())
print(json.dumps(dict(score=dict(value=score))))
