/** Draws networks from the layers of the package. They are plain data, so that PyTorch can build the same ones. */
import { rng, type Rng } from '../../src/base/rng.ts'

export type Layer =
  | { readonly kind: 'dense'; readonly units: number }
  | { readonly kind: 'conv'; readonly channels: number; readonly kernel: number; readonly stride: number; readonly groups: number }
  | { readonly kind: 'residual'; readonly layers: readonly Layer[] }
  | { readonly kind: 'embedding'; readonly rows: number; readonly width: number }
  | { readonly kind: 'transformer'; readonly heads: number }
  | { readonly kind: 'lstm' | 'gru'; readonly units: number }
  | { readonly kind: Norm | Activation | 'maxPool' | 'meanOfPixels' | 'meanOfSteps' }

type Norm = 'batchNorm' | 'groupNorm' | 'instanceNorm' | 'layerNorm'
type Activation = (typeof activations)[number]

export interface Network {
  readonly title: string
  readonly batchSize: number
  /** The shape of one row. A signal has channels and steps, and an image has channels, a height and a width. */
  readonly input: readonly number[]
  /** The number of different tokens, if the input has tokens. */
  readonly tokens?: number
  readonly classes: number
  readonly optimizer: 'sgd' | 'adam'
  readonly layers: readonly Layer[]
}

type Body = Omit<Network, 'classes' | 'optimizer'>

const activations = ['relu', 'gelu', 'silu'] as const

const oneOf = <Value>(random: Rng, values: readonly Value[]): Value => values[random.integer(values.length)]!
const repeated = (times: number, layers: readonly Layer[]): Layer[] => Array.from({ length: times }, () => layers).flat()
const conv = (channels: number, kernel: number, stride = 1, groups = 1): Layer => ({ kind: 'conv', channels, kernel, stride, groups })

function residualMlp(random: Rng): Body {
  const width = oneOf(random, [64, 128, 192, 256, 384, 512])
  const blocks = 2 + random.integer(5)
  const norm = oneOf(random, ['layerNorm', 'batchNorm'] as const)
  const activation = oneOf(random, activations)
  const inner: Layer[] = [{ kind: norm }, { kind: 'dense', units: 2 * width }, { kind: activation }, { kind: 'dense', units: width }]
  return {
    title: `MLP, ${blocks} residual blocks of ${width}, ${norm}, ${activation}`,
    batchSize: oneOf(random, [64, 128, 256, 512]),
    input: [10 + random.integer(200)],
    layers: [{ kind: 'dense', units: width }, ...repeated(blocks, [{ kind: 'residual', layers: inner }])],
  }
}

function convolutions(random: Rng, input: readonly number[], kernel: number, norm: Norm, isSeparable = false): Body {
  const first = oneOf(random, [16, 24, 32, 48])
  const activation = oneOf(random, activations)
  const isResidual = random.integer(2) === 1
  const pools = random.integer(2) === 1
  const after: Layer[] = [{ kind: norm }, { kind: activation }]
  const layers = [first, 2 * first, 4 * first].flatMap((channels, stage): Layer[] => {
    const start = [conv(channels, kernel, stage === 0 || pools ? 1 : 2), ...after]
    const inner = isSeparable
      ? [conv(channels, kernel, 1, channels), ...after, conv(channels, 1), ...after]
      : [conv(channels, kernel), ...after]
    return [
      ...start,
      ...(isResidual ? [{ kind: 'residual', layers: inner } as const] : inner),
      ...(pools ? [{ kind: 'maxPool' } as const] : []),
    ]
  })
  const name = `${isSeparable ? 'separable ' : ''}${isResidual ? 'residual ' : ''}CNN`
  return {
    title: `${name} on ${input.join(' × ')}, from ${first} channels, ${norm}, ${activation}`,
    batchSize: oneOf(random, [16, 32]),
    input,
    layers: [...layers, { kind: 'meanOfPixels' }],
  }
}

function imageShape(random: Rng): number[] {
  const size = oneOf(random, [28, 32, 48, 64])
  return [oneOf(random, [1, 3]), size, size]
}

function texts(random: Rng, title: string, steps: number, width: number, layers: readonly Layer[]): Body {
  const tokens = oneOf(random, [256, 5000, 20_000])
  return {
    title: `${title} of width ${width} on ${steps} tokens`,
    batchSize: Math.ceil(2048 / steps),
    input: [steps],
    tokens,
    layers: [{ kind: 'embedding', rows: tokens, width }, ...layers, { kind: 'meanOfSteps' }],
  }
}

function transformer(random: Rng): Body {
  const width = oneOf(random, [64, 128, 192, 256])
  const blocks = 2 + random.integer(3)
  const layers = repeated(blocks, [{ kind: 'transformer', heads: width / oneOf(random, [16, 32, 64]) }])
  return texts(random, `Transformer, ${blocks} blocks`, oneOf(random, [64, 128, 256, 512, 1024]), width, layers)
}

function recurrent(random: Rng): Body {
  const kind = oneOf(random, ['lstm', 'gru'] as const)
  const units = oneOf(random, [64, 128, 256])
  const layers = repeated(1 + random.integer(2), [{ kind, units }])
  return texts(random, `${layers.length} × ${kind.toUpperCase()}`, oneOf(random, [32, 64, 128]), units, layers)
}

/** Every seed gets two networks of each family. */
const families: Readonly<Record<string, (random: Rng) => Body>> = {
  mlp: residualMlp,
  signal: (random) =>
    convolutions(random, [1 + random.integer(12), oneOf(random, [256, 512, 1024])], oneOf(random, [3, 5, 7, 9]), 'batchNorm'),
  image: (random) => convolutions(random, imageShape(random), 3, 'batchNorm', random.integer(2) === 1),
  'group-norm': (random) => convolutions(random, imageShape(random), 3, oneOf(random, ['groupNorm', 'instanceNorm'] as const)),
  transformer,
  recurrent,
}

export function drawNetworks(seed: number): (Network & { readonly family: string })[] {
  return Object.entries(families).flatMap(([family, draw], place) => {
    const random = rng(seed, place)
    return [0, 1].map(() => {
      const body = draw(random)
      const classes = 2 + random.integer(20)
      const optimizer = oneOf(random, ['sgd', 'adam'] as const)
      return { ...body, family, classes, optimizer, layers: [...body.layers, { kind: 'dense', units: classes } as const] }
    })
  })
}
