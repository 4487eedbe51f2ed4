"""Writes media.json: the CTC loss of PyTorch, the error rates of jiwer, and the average precision of pycocotools."""
import contextlib
import io
import json
import random
from importlib.metadata import version
from pathlib import Path

import jiwer
import torch
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval

random.seed(1)
torch.manual_seed(1)


def ctc():
    # The texts are usual, repeat a letter, are empty, need every step, and need more steps than there are.
    letters = torch.tensor([[1, 2, 3, 0, 0], [2, 2, 0, 0, 0], [0, 0, 0, 0, 0], [1, 1, 2, 3, 3], [1, 1, 1, 1, 1]])
    logits = (3 * torch.randn(5, 7, 4)).double().round(decimals=2).requires_grad_()
    scores = logits.log_softmax(2).transpose(0, 1)
    losses = torch.nn.functional.ctc_loss(scores, letters, torch.full([5], 7), (letters > 0).sum(1), reduction='none', zero_infinity=True)
    losses.sum().backward()
    tensors = dict(letters=letters, logits=logits, losses=losses, gradient=logits.grad)
    return {name: tensor.flatten().tolist() for name, tensor in tensors.items()}


def texts():
    def sentence(least):
        return ' '.join(random.choices(['one', 'on', 'two', 'zwölf', "it's", '七'], k=random.randint(least, 6)))

    truths, predictions = [sentence(1) for _ in range(20)], [sentence(0) for _ in range(20)]
    return dict(truths=truths, predictions=predictions, wer=jiwer.wer(truths, predictions), cer=jiwer.cer(truths, predictions))


def boxes():
    truths, found = [], []
    for image in range(16):
        for _ in range(random.randint(0, 8)):
            box = [random.randint(0, 40), random.randint(0, 40), random.randint(0, 40), random.randint(10, 40)]
            kind, crowd = random.choice([1, 5, 9]), int(random.random() < 0.15)
            truths.append(dict(id=len(truths) + 1, image_id=image, category_id=kind, bbox=box, area=box[2] * box[3], iscrowd=crowd))
            for _ in range(random.randint(0, 3)):
                near = [max(1, side + random.randint(-3, 3)) for side in box]
                found.append(dict(image_id=image, category_id=random.choice([kind] * 6 + [1, 11]), bbox=near, score=round(random.random(), 1)))
    with contextlib.redirect_stdout(io.StringIO()):
        coco = COCO()
        coco.dataset = dict(info={}, images=[dict(id=i) for i in range(16)], categories=[dict(id=i) for i in (1, 5, 9, 11)], annotations=truths)
        coco.createIndex()
        scores = COCOeval(coco, coco.loadRes([dict(each) for each in found]), 'bbox')
        scores.evaluate()
        scores.accumulate()
        scores.summarize()

    def rows(items, last):
        return [[each['image_id'], each['category_id'], *each['bbox'], each[last]] for each in items]

    return dict(truths=rows(truths, 'iscrowd'), found=rows(found, 'score'), ap=scores.stats[0], ap50=scores.stats[1])


versions = {name: version(name) for name in ('torch', 'jiwer', 'pycocotools')}
Path(__file__).with_suffix('.json').write_text(json.dumps(dict(versions=versions, ctc=ctc(), texts=texts(), boxes=boxes())) + '\n')
