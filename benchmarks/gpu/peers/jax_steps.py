"""Times the training steps of a case in JAX and Optax. A step is one program that donates its state."""

import itertools
import traceback

import jax
import jax.numpy as jnp
import numpy as np
import optax
from jax_models import models
from side import read_arguments, read_batches, report, time_steps

flags, case = read_arguments()
is_gpu = jax.default_backend() == "gpu"
if not is_gpu and not flags.allow_cpu:
    raise RuntimeError("JAX finds no GPU")
batches = itertools.cycle(zip(*read_batches(flags.folder, case)))


def new_optimizer(spec):
    """`spec` is an optimiser of tutti, which does not decay biases and gains."""

    def are_decayed(parameters):
        return jax.tree.map(lambda each: each.ndim > 1, parameters)

    if spec["kind"] == "adam":
        return optax.adamw(spec["learningRate"], weight_decay=spec["weightDecay"], mask=are_decayed)
    sgd = optax.sgd(spec["learningRate"], spec["momentum"])
    return optax.chain(optax.add_decayed_weights(spec["weightDecay"], are_decayed), sgd) if spec["weightDecay"] else sgd


def cross_entropy(logits, target):
    """The target's score is chosen by a comparison, whose gradient XLA can fuse, unlike that of a gather."""
    logits = logits.astype(jnp.float32)
    is_target = target[..., None] == jnp.arange(logits.shape[-1])
    return (jax.nn.logsumexp(logits, -1) - jnp.where(is_target, logits, 0).sum(-1)).mean()


def prepare(implementation):
    """Returns a step that has run once, and the number of parameters."""
    parameters, forward = models[case["name"]](case, implementation)
    optimizer = new_optimizer(case["optimizer"])

    def loss_of(parameters, features, target, key):
        moments = []
        return cross_entropy(forward(parameters, features, key, moments), target), moments

    def train_on(state, features, target):
        parameters, slots, statistics, count = state
        key = jax.random.fold_in(jax.random.key(1), count)
        (loss, moments), gradients = jax.value_and_grad(loss_of, has_aux=True)(parameters, features, target, key)
        changes, slots = optimizer.update(gradients, slots, parameters)
        statistics = jax.tree.map(lambda old, new: 0.9 * old + 0.1 * new, statistics, moments)
        return (optax.apply_updates(parameters, changes), slots, statistics, count + 1), loss

    def zeros(shapes):
        return jax.tree.map(lambda each: np.zeros(each.shape, each.dtype), shapes)

    # The state is made on the host, because JAX would compile a program for each shape.
    _, moments = jax.eval_shape(loss_of, parameters, *next(batches), jax.random.key(1))
    state = jax.device_put((parameters, zeros(jax.eval_shape(optimizer.init, parameters)), zeros(moments), np.int32(0)))
    compiled = jax.jit(train_on, donate_argnums=0)

    def step():
        nonlocal state
        state, loss = compiled(state, *next(batches))
        return loss

    float(step())
    return step, sum(each.size for each in jax.tree.leaves(parameters))


def prepare_fastest():
    """cuDNN's attention needs a recent GPU and matching libraries. The third result is a remark if it is missing."""
    if not is_gpu or "config" not in case:
        return *prepare("xla"), None
    try:
        return *prepare("cudnn"), None
    except Exception as error:
        if "RESOURCE_EXHAUSTED" in str(error):
            raise
        traceback.print_exc()
    return *prepare("xla"), "JAX without cuDNN's attention"


step, count, remark = prepare_fastest()
float(step())
report({**time_steps(step, flags.seconds), "parameters": count}, remark)
