"""Loads exported folders with the lines that tutti printed, and prints their outputs and the weights that they lacked."""
import gc
import json
import logging
import sys

# The imports create millions of objects, which the collector would visit again and again.
gc.disable()

import peft
import torch
from PIL import Image
from tokenizers import Tokenizer
from transformers import AutoConfig, AutoTokenizer, pipeline
from transformers.models.auto.image_processing_auto import AutoImageProcessor

job = json.load(sys.stdin)
messages = []
handler = logging.Handler()
handler.emit = lambda record: messages.append(record.getMessage())
logging.getLogger("transformers").addHandler(handler)


def outputs_of(model, folder):
    if hasattr(model, "encode"):
        return model.encode(job["texts"]).flatten().tolist()
    if model.main_input_name == "pixel_values":
        return model(**AutoImageProcessor.from_pretrained(folder)(Image.open(job["picture"]), return_tensors="pt")).logits.flatten().tolist()
    tokenizer = AutoTokenizer.from_pretrained(folder)
    if model.can_generate():
        text = job["texts"][0]
        assert tokenizer(text).input_ids == Tokenizer.from_file(f"{folder}/tokenizer.json").encode(text).ids
        return model(torch.arange(32)[None]).logits.flatten().tolist()
    logits = [model(**tokenizer(text, truncation=True, return_tensors="pt")).logits for text in job["texts"]]
    return torch.cat([each.flatten() for each in logits]).tolist()


def other_models(model, folder):
    """An adapter must also load without the printed lines."""
    if not isinstance(model, peft.PeftModel):
        return []
    loader, task = {
        "SEQ_CLS": (peft.AutoPeftModelForSequenceClassification, "text-classification"),
        "CAUSAL_LM": (peft.AutoPeftModelForCausalLM, "text-generation"),
        None: (peft.AutoPeftModel, "image-classification" if "resnet" in folder else "text-classification"),
    }[model.active_peft_config.task_type]
    # The programs of users read this file, whatever the head is.
    labels = AutoConfig.from_pretrained(folder).id2label
    has_same_head = "same-head" in folder or task == "text-generation"
    head = {} if has_same_head else {"id2label": labels, "ignore_mismatched_sizes": True}
    loaded = loader.from_pretrained(folder, dtype="float32", **head)
    assert loaded.config.id2label == labels
    reader = "image_processor" if task == "image-classification" else "tokenizer"
    return [pipeline(task, loaded, **{reader: folder}).model]


results = {}
for case in job["cases"]:
    messages.clear()
    scope = {}
    try:
        # The tiny tokenizers do not know the words of the example.
        exec("\n".join(line for line in case["python"] if "encode" not in line), scope)
        with torch.no_grad():
            outputs = outputs_of(scope["model"].eval(), case["file"])
            missing = [text for text in messages if "MISSING" in text or "UNEXPECTED" in text]
            others = [outputs_of(model.eval(), case["file"]) for model in other_models(scope["model"], case["file"])]
        results[case["name"]] = {"outputs": outputs, "missing": missing, "others": others}
    except Exception as error:
        results[case["name"]] = {"error": repr(error)}
print(json.dumps(results))
