"""Steps a batch of Gymnasium environments for tutti. python-process.ts starts this script, and gym-batch.ts describes the shared memory.

The arguments are the id and the number of environments. The script first sends their description. It then answers each command, which is
b'r' (restart) or b's' (step). An answer is a line: empty, or JSON for the description and for a failure.
"""
import contextlib
import fcntl
import importlib
import inspect
import json
import math
import mmap
import os
import re
import signal
import sys
import traceback
import warnings

CHANNEL, MEMORY, LIFELINE = 3, 4, 5
MAX_WIDTH = 2**22
MAX_FLOAT32 = 3.4e38
STEP, RESET = ('observation', 'reward', 'terminated', 'truncated', 'info'), ('observation', 'info')
# These games are recognised without ale-py.
COMMON_GAMES = 'Asterix Asteroids BeamRider Boxing Breakout Enduro Freeway MontezumaRevenge MsPacman Pong Qbert Seaquest SpaceInvaders'.split()


class Unusable(Exception):
    """The environment cannot be used as it is installed or defined."""


def require(package, version):
    fix = f"run {sys.executable} -m pip install -U {package}, or set TUTTI_PYTHON to another Python"
    try:
        module = importlib.import_module(package.replace('-', '_'))
    except ImportError as error:
        raise Unusable(f'{package} is missing — {error} ({fix})') from None
    if tuple(map(int, module.__version__.split('.')[:2])) < version:
        raise Unusable(f'{package} is too old — expected at least {version[0]}.{version[1]}, got {module.__version__} ({fix})')
    return module


def import_own(name):
    """Imports a module that the user has named. Only then is the working directory searched."""
    sys.path.insert(0, os.getcwd())
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        if not f'{name}.'.startswith(f'{error.name}.'):
            raise
        raise Unusable(f'no Python module {name} — expected it in {os.getcwd()} or on PYTHONPATH') from None


def open_batch(name, count):
    module, _, name = name.rpartition(':')
    factory = getattr(import_own(module), name, None) if module else None
    if callable(factory):
        return Batch([factory() for _ in range(count)])
    if name.startswith('ALE/') or 'NoFrameskip-' in name:
        return AtariBatch(name, count)
    # Gymnasium knows the older ids of Atari games only after an import of ale-py, and they lack tutti's preprocessing.
    older = re.fullmatch(r'(\w+?)(Deterministic|-ram\w*)?-v[045]', name)
    if older and name not in gym.registry and is_atari(older[1]):
        raise Unusable(f'unknown id — did you mean gym:ALE/{older[1]}-v5? (it needs pip install ale-py)')
    return Batch([gym.make(name, disable_env_checker=True) for _ in range(count)])


def is_atari(game):
    with contextlib.suppress(ImportError):
        importlib.import_module('ale_py')
    return game in COMMON_GAMES or f'ALE/{game}-v5' in gym.registry


def reward_of(given):
    """Converts a number, or an array with one number, which results from arithmetic with a continuous action."""
    values = (given,) if isinstance(given, (int, float)) else np.ravel(given)
    if len(values) != 1 or values[0] is None or isinstance(values[0], str) or not abs(values[0]) < MAX_FLOAT32:
        raise ValueError(f'step returned the reward {given}, which is not one finite float32')
    return values[0]


def returned(call, result, names):
    """Checks the length of a result, because environments for the older Gym return fewer values."""
    if isinstance(result, (tuple, list)) and len(result) == len(names):
        return result
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError(f'{call} is asynchronous, but must return its result at once')
    got = f'{len(result)} values' if isinstance(result, tuple) else type(result).__name__
    raise TypeError(f'{call} must return ({", ".join(names)}), but returned {got}')


def observer(space):
    """Returns the shape of an observation in tutti, and a function that writes one into a row."""
    if isinstance(space, gym.spaces.Discrete):
        size, start = int(space.n), int(space.start)

        def one_hot(observation, row):
            if not 0 <= observation - start < size:
                raise ValueError(f'the observation {observation} is not in {space}')
            row.fill(0)
            row[observation - start] = 1

        return [size], one_hot
    if isinstance(space, gym.spaces.Box):
        given = shape = space.shape
        is_bytes = space.dtype == np.uint8 and space.high.max() == 255
        if len(given) == 2 and is_bytes:
            given = shape = (1, *given)
        if len(given) != 3:
            width = math.prod(given)
            return [width], lambda observation, row: np.copyto(row, np.asarray(observation).reshape(width))
        # tutti stores the channels first, and most environments store them last.
        axes = (2, 0, 1) if given[2] <= given[0] else (0, 1, 2)
        shape, scale = [given[axis] for axis in axes], np.float32(255 if is_bytes else 1)
        return shape, lambda observation, row: np.divide(np.reshape(observation, given).transpose(axes), scale, out=row.reshape(shape))
    try:
        return [int(gym.spaces.flatdim(space))], lambda observation, row: np.copyto(row, gym.spaces.flatten(space, observation))
    except (ValueError, NotImplementedError):
        raise Unusable(f'unsupported observations — expected a space of fixed size, got {space} (add an ObservationWrapper)') from None


def describe(observation, actions, threshold):
    """The fields of an `EnvironmentInfo`."""
    if not 0 < math.prod(observation) <= MAX_WIDTH:
        raise Unusable(f'unsupported observations — expected 1 to {MAX_WIDTH} numbers, got {observation} (add an ObservationWrapper)')
    info = {'observation': observation, **({} if threshold is None else {'solvedAt': float(threshold)})}
    if isinstance(actions, gym.spaces.Discrete):
        return {**info, 'actions': int(actions.n)}
    if isinstance(actions, gym.spaces.Box) and actions.dtype.kind == 'f' and actions.is_bounded():
        return {**info, 'actions': actions.low.size, 'bounds': {'low': actions.low.ravel().tolist(), 'high': actions.high.ravel().tolist()}}
    raise Unusable(f'unsupported actions — expected Discrete, or a Box of floats with finite bounds, got {actions} (add an ActionWrapper)')


class Shared:
    """Views of the shared memory."""

    def __init__(self, info, count):
        memory, at = mmap.mmap(MEMORY, 0), 0

        def take(dtype, *shape):
            nonlocal at
            view = np.ndarray(shape, dtype, memory, at)
            at += view.nbytes
            return view

        self.observations = take(np.float32, count, math.prod(info['observation']))
        self.actions = take(np.float32, count, info['actions']) if 'bounds' in info else take(np.float32, count)
        self.rewards, self.points, self.seed = take(np.float32, count), take(np.float32, count), take(np.int32, 1)
        self.terminated, self.truncated = take(np.uint8, count), take(np.uint8, count)
        self.rows = list(self.observations)


class Batch:
    """Environments that take their steps one after the other."""

    def __init__(self, environments):
        first = environments[0]
        if not isinstance(first, gym.Env):
            raise Unusable(f'not an environment — expected a gymnasium.Env, got {type(first).__name__}')
        self.environments, self.space = environments, first.action_space
        shape, self.observe = observer(first.observation_space)
        self.info = describe(shape, self.space, first.spec and first.spec.reward_threshold)
        if first.metadata.get('rescale') is False:
            self.info['rescale'] = False

    def restart(self, shared):
        for e, environment in enumerate(self.environments):
            self.observe(returned('reset', environment.reset(seed=int(shared.seed[0]) + e), RESET)[0], shared.rows[e])
        self.ended = [False] * len(self.environments)
        self.check(shared)

    def step(self, shared):
        space, ended = self.space, self.ended
        if 'bounds' in self.info:
            actions = np.minimum(space.high, np.maximum(space.low, shared.actions.reshape(-1, *space.shape)))
        else:
            start = int(space.start)
            actions = [int(action) + start for action in shared.actions.tolist()]
        for e, environment in enumerate(self.environments):
            if ended[e]:
                observation, reward, terminated, truncated = environment.reset()[0], 0, False, False
            else:
                observation, reward, terminated, truncated, _ = returned('step', environment.step(actions[e]), STEP)
            self.observe(observation, shared.rows[e])
            shared.rewards[e] = shared.points[e] = reward_of(reward)
            shared.terminated[e], shared.truncated[e], ended[e] = bool(terminated), bool(truncated), terminated or truncated
        self.check(shared)

    def check(self, shared):
        if not np.isfinite(shared.observations).all():
            raise ValueError('an observation contains NaN or infinity')

    def close(self):
        for environment in self.environments:
            environment.close()


class AtariBatch:
    """Atari games with the preprocessing of Mnih et al. (2015), which ale-py computes. Its episodes restart like those of tutti."""

    def __init__(self, name, count):
        ale = require('ale-py', (0, 11))
        ale.ALEInterface.setLoggerMode(ale.LoggerMode.Error)
        spec = gym.spec(name)
        self.games = ale.AtariVectorEnv(
            spec.kwargs['game'],
            count,
            num_threads=1,
            repeat_action_probability=spec.kwargs['repeat_action_probability'],
            reward_clipping=False,
        )
        shape = list(self.games.single_observation_space.shape)
        self.info = {**describe(shape, self.games.single_action_space, spec.reward_threshold), 'evaluationEpisodes': 5}
        self.close = self.games.close

    def restart(self, shared):
        self.observe(self.games.reset(seed=int(shared.seed[0]))[0], shared)

    def step(self, shared):
        frames, shared.points[:], shared.terminated[:], shared.truncated[:], _ = self.games.step(shared.actions.astype(np.int64))
        np.sign(shared.points, out=shared.rewards)
        self.observe(frames, shared)

    def observe(self, frames, shared):
        np.divide(frames.reshape(shared.observations.shape), np.float32(255), out=shared.observations)


def send(message):
    line = json.dumps(message).encode() + b'\n'
    while line:
        line = line[os.write(CHANNEL, line):]


def serve(name, count):
    global gym, np
    gym, np = require('gymnasium', (1, 0)), importlib.import_module('numpy')
    warnings.filterwarnings('ignore', module='gymnasium')
    try:
        batch = open_batch(name, count)
    except gym.error.Error as error:
        raise Unusable(f'Gymnasium cannot create it — {error}') from None
    try:
        send(batch.info)
        shared = None
        while command := os.read(CHANNEL, 1):
            shared = shared or Shared(batch.info, count)
            (batch.step if command == b's' else batch.restart)(shared)
            os.write(CHANNEL, b'\n')
    finally:
        batch.close()


def failure(error):
    if isinstance(error, Unusable):
        return {'unusable': str(error)}
    if os.environ.get('TUTTI_DEBUG') == '1':
        traceback.print_exc()
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if frame.filename != __file__ and frame.filename[0] != '<']
    place = f' in {os.path.basename(frames[-1].filename)}, line {frames[-1].lineno}' if frames else ''
    return {'failed': f'{type(error).__name__}{place}: {error}'}


def main():
    # This process leads its own group. Linux kills the group when tutti's end of the lifeline closes, even if an environment hangs.
    if hasattr(fcntl, 'F_SETSIG'):
        fcntl.fcntl(LIFELINE, fcntl.F_SETOWN, -os.getpgrp())
        fcntl.fcntl(LIFELINE, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(LIFELINE, fcntl.F_SETFL, os.O_ASYNC)
    os.set_inheritable(CHANNEL, False)
    try:
        serve(sys.argv[1], int(sys.argv[2]))
    except (Exception, SystemExit) as error:
        # The channel is closed if tutti has ended first.
        with contextlib.suppress(OSError):
            send(failure(error))


if __name__ == '__main__':
    main()
