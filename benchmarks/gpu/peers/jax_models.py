"""
The models of the cases in plain JAX. Each function returns the parameters and `forward(parameters, rows, key, moments)`.
`implementation` is that of the attention.
"""

import jax
import jax.numpy as jnp
from jax.nn import gelu, relu
from jax_layers import attention, conv_norm, dense, dropout, flip_and_shift, layer_norm, low
from jax_layers import new_block, new_conv_norm, new_dense, new_norm, random
from side import PADDING_TOKEN


def from_bytes(images, case, key):
    if images.ndim == 4:
        images = images.transpose(0, 2, 3, 1)
    if "augmentation" in case:
        images = flip_and_shift(key, images, case["augmentation"]["shift"])
    return low(images.astype(jnp.float32) * case["imageScale"]["scale"] + case["imageScale"]["shift"])


def mlp(case, _implementation):
    def forward(layers, images, key, _moments):
        x = from_bytes(images, case, key)
        for own in layers[:-1]:
            x = relu(dense(own, x))
        return dense(layers[-1], x)

    widths = [784, 512, 256, 10]
    return [new_dense(*pair) for pair in zip(widths, widths[1:])], forward


def resnet20(case, _implementation):
    def forward(parameters, images, key, moments):
        x = relu(conv_norm(parameters["stem"], from_bytes(images, case, key), moments))
        for first, second in parameters["blocks"]:
            added = len(first["gain"]) - x.shape[-1]
            shortcut = jnp.pad(x[:, ::2, ::2], [(0, 0)] * 3 + [(0, added)]) if added else x
            x = relu(conv_norm(first, x, moments, 2 if added else 1))
            x = relu(conv_norm(second, x, moments) + shortcut)
        return dense(parameters["out"], x.mean((1, 2)))

    widths = [16] * 4 + [32] * 3 + [64] * 3
    blocks = [(new_conv_norm(before, after, 3), new_conv_norm(after, after, 3)) for before, after in zip(widths, widths[1:])]
    return {"stem": new_conv_norm(3, 16, 3), "blocks": blocks, "out": new_dense(64, 10)}, forward


def resnet50(case, _implementation):
    def forward(parameters, images, key, moments):
        x = relu(conv_norm(parameters["stem"], from_bytes(images, case, key), moments, 2))
        x = jax.lax.reduce_window(x, -jnp.inf, jax.lax.max, (1, 3, 3, 1), (1, 2, 2, 1), [(0, 0), (1, 1), (1, 1), (0, 0)])
        for number, own in enumerate(parameters["blocks"]):
            stride = 2 if "shortcut" in own and number > 0 else 1
            shortcut = conv_norm(own["shortcut"], x, moments, stride) if "shortcut" in own else x
            x = relu(conv_norm(own["narrow"], x, moments))
            x = relu(conv_norm(own["middle"], x, moments, stride))
            x = relu(conv_norm(own["widen"], x, moments) + shortcut)
        return dense(parameters["out"], x.mean((1, 2)))

    def new_bottleneck(before, after):
        inner = after // 4
        own = {"narrow": new_conv_norm(before, inner, 1), "middle": new_conv_norm(inner, inner, 3), "widen": new_conv_norm(inner, after, 1)}
        return own if before == after else {**own, "shortcut": new_conv_norm(before, after, 1)}

    widths = [64] + [256] * 3 + [512] * 4 + [1024] * 6 + [2048] * 3
    blocks = [new_bottleneck(*pair) for pair in zip(widths, widths[1:])]
    return {"stem": new_conv_norm(3, 64, 7), "blocks": blocks, "out": new_dense(2048, case["classes"])}, forward


def gpt2(case, implementation):
    config = case["config"]
    width, epsilon = config["n_embd"], 1e-5

    def forward(parameters, tokens, _key, _moments):
        x = low(parameters["words"][tokens] + parameters["positions"][: tokens.shape[1]])
        for own in parameters["blocks"]:
            x += attention(own, layer_norm(own["first"], x, epsilon), config["n_head"], is_causal=True, implementation=implementation)
            x += dense(own["down"], gelu(dense(own["up"], layer_norm(own["second"], x, epsilon))))
        return layer_norm(parameters["norm"], x, epsilon) @ low(parameters["words"]).T

    tables = {"words": random((config["vocab_size"], width)), "positions": random((config["n_positions"], width))}
    return {**tables, "blocks": [new_block(width, 4 * width) for _ in range(config["n_layer"])], "norm": new_norm(width)}, forward


def bert(case, implementation):
    config = case["config"]
    width, layers, epsilon = config["hidden_size"], config["num_hidden_layers"], 1e-12

    def forward(parameters, tokens, key, _moments):
        keys = iter(jax.random.split(key, 2 * layers + 2))

        def dropped(x):
            return dropout(next(keys), x, config["hidden_dropout_prob"])

        options = {"key_value_seq_lengths": (tokens != PADDING_TOKEN).sum(1, dtype=jnp.int32), "implementation": implementation}
        x = parameters["words"][tokens] + parameters["positions"][: tokens.shape[1]] + parameters["types"][0]
        x = dropped(layer_norm(parameters["norm"], x, epsilon))
        for own in parameters["blocks"]:
            x = layer_norm(own["first"], x + dropped(attention(own, x, config["num_attention_heads"], **options)), epsilon)
            x = layer_norm(own["second"], x + dropped(dense(own["down"], gelu(dense(own["up"], x), approximate=False))), epsilon)
        return dense(parameters["head"], dropped(jnp.tanh(dense(parameters["pooler"], x[:, 0]))))

    rows = {"words": config["vocab_size"], "positions": config["max_position_embeddings"], "types": 2}
    tables = {name: random((count, width)) for name, count in rows.items()}
    blocks = [new_block(width, config["intermediate_size"]) for _ in range(layers)]
    return {**tables, "norm": new_norm(width), "blocks": blocks, "pooler": new_dense(width, width), "head": new_dense(width, 2)}, forward


models = {"mlp": mlp, "resnet-20": resnet20, "resnet-50": resnet50, "gpt2": gpt2, "bert": bert}
