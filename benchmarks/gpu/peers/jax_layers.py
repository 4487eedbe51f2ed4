"""Layers in plain JAX. Parameters and the statistics of norms are float32, and all other values are bfloat16."""

import jax
import jax.numpy as jnp
import numpy as np

rng = np.random.default_rng(1)


def random(shape, deviation=0.02):
    return rng.standard_normal(shape, np.float32) * np.float32(deviation)


def low(values):
    return values.astype(jnp.bfloat16)


def new_dense(inputs, outputs):
    return {"weight": random((inputs, outputs)), "bias": np.zeros(outputs, np.float32)}


def dense(own, x):
    return x @ low(own["weight"]) + low(own["bias"])


def new_norm(width):
    return {"gain": np.ones(width, np.float32), "bias": np.zeros(width, np.float32)}


def normalise(own, x, axes, epsilon):
    """Returns the result, the mean and the variance. The moments need one pass, as in Flax."""
    x = x.astype(jnp.float32)
    mean = x.mean(axes, keepdims=True)
    variance = jnp.maximum(0, (x * x).mean(axes, keepdims=True) - mean * mean)
    return low((x - mean) * (jax.lax.rsqrt(variance + epsilon) * own["gain"]) + own["bias"]), mean, variance


def layer_norm(own, x, epsilon):
    return normalise(own, x, -1, epsilon)[0]


def new_conv_norm(inputs, outputs, side):
    return {"filters": random((side, side, inputs, outputs), (2 / (side * side * inputs)) ** 0.5), **new_norm(outputs)}


def conv_norm(own, x, moments, stride=1):
    """A convolution with a batch norm, whose mean and variance it appends to `moments`. Images have their channels last."""
    padding = [(own["filters"].shape[0] // 2,) * 2] * 2
    x = jax.lax.conv_general_dilated(x, low(own["filters"]), (stride, stride), padding, dimension_numbers=("NHWC", "HWIO", "NHWC"))
    x, mean, variance = normalise(own, x, (0, 1, 2), 1e-5)
    moments.append((mean, variance))
    return x


def new_block(width, inner):
    layers = {"qkv": new_dense(width, 3 * width), "out": new_dense(width, width), "up": new_dense(width, inner), "down": new_dense(inner, width)}
    return {**layers, "first": new_norm(width), "second": new_norm(width)}


def attention(own, x, heads, **options):
    parts = [part.reshape(*x.shape[:2], heads, -1) for part in jnp.split(dense(own["qkv"], x), 3, -1)]
    return dense(own["out"], jax.nn.dot_product_attention(*parts, **options).reshape(x.shape))


def dropout(key, x, rate):
    return jnp.where(jax.random.bernoulli(key, 1 - rate, x.shape), x / (1 - rate), 0)


def flip_and_shift(key, images, most):
    count, side = images.shape[:2]
    for_shifts, for_flips = jax.random.split(key)
    down, right = jax.random.randint(for_shifts, (2, count, 1), 0, 2 * most + 1)
    places = jnp.arange(side)
    columns = right + jnp.where(jax.random.bernoulli(for_flips, 0.5, (count, 1)), side - 1 - places, places)
    padded = jnp.pad(images, [(0, 0), (most, most), (most, most), (0, 0)])
    return padded[jnp.arange(count)[:, None, None], (down + places)[:, :, None], columns[:, None, :]]
