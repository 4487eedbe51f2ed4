"""The settings with which PyTorch is fastest."""

import torch


def open_device(flags):
    if not torch.cuda.is_available() and not flags.allow_cpu:
        raise RuntimeError("PyTorch finds no GPU")
    torch.manual_seed(1)
    torch.set_float32_matmul_precision("high")
    torch.backends.cudnn.benchmark = True
    return torch.device("cuda" if torch.cuda.is_available() else "cpu")


def autocast(device, is_captured=False):
    return torch.autocast(device.type, torch.bfloat16, cache_enabled=not is_captured)


def pinned(array, device):
    """Bytes stay bytes, and ids become int64."""
    tensor = torch.from_numpy(array)
    tensor = tensor if tensor.dtype == torch.uint8 else tensor.long()
    return tensor.pin_memory() if device.type == "cuda" else tensor


def trained_parameters(model):
    return [each for each in model.parameters() if each.requires_grad]


def new_optimizer(model, spec, is_captured=False):
    """`spec` is an optimiser of tutti, which does not decay biases and gains."""
    parameters, rate = trained_parameters(model), spec["learningRate"]
    groups = [{"params": parameters, "weight_decay": 0.0}]
    if spec["weightDecay"] > 0:
        decayed = {"params": [each for each in parameters if each.ndim > 1], "weight_decay": spec["weightDecay"]}
        others = {"params": [each for each in parameters if each.ndim == 1], "weight_decay": 0.0}
        groups = [group for group in (decayed, others) if group["params"]]
    if spec["kind"] == "sgd":
        return torch.optim.SGD(groups, rate, momentum=spec["momentum"], fused=True)
    if spec["kind"] == "adagrad":
        # PyTorch 2.11 refuses to fuse Adagrad on a GPU.
        return torch.optim.Adagrad(groups, rate, initial_accumulator_value=spec["initialAccumulator"], foreach=True)
    adam = torch.optim.AdamW if spec["decoupled"] else torch.optim.Adam
    return adam(groups, rate, fused=True, capturable=is_captured)
