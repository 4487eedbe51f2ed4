import { basename } from 'node:path'
import type { AnySystem } from '../../systems/define.ts'

/** The defaults for the user's own dataset, in `tutti run --data` and `runWorkload`. The help of the command prints them. */
export const ownDefaults = {
  /** The fraction of the rows that is held out and scored. */
  testShare: 0.2,
  /** The network without `--model`, and its training with AdamW. `benchmarks/tables` compares it with gradient boosting. */
  network: {
    name: 'mlp-bins',
    /** The width of both hidden layers. It is halved down to `least` while the first layer has more than `weights` for the columns. */
    units: { least: 64, most: 256, weights: 2 ** 18 },
    /** Maximum number of bins of a numeric column. */
    bins: 16,
    /** Scaled columns are clipped to this many standard deviations. */
    limit: 6,
    dropout: 0.25,
    /** The initial rate, with a cosine schedule. */
    learningRate: 0.005,
    weightDecay: 0.4,
    /** Batches per epoch, as long as their size stays within `batchRows`. */
    batches: 16,
    batchRows: { least: 32, most: 256 },
    /** Steps per run, as long as the number of epochs stays within `epochs`. */
    steps: 4000,
    epochs: { least: 5, most: 100 },
  },
  /** The training of every other model, with Adam. Checkpoints depend on these values. */
  given: {
    /** The hidden layers of `--model mlp`. */
    units: '64,32',
    learningRate: 0.001,
    batches: 20,
    batchRows: { least: 16, most: 200 },
    steps: 3000,
    epochs: { least: 10, most: 400 },
  },
  /** The training of a model that is already trained, with AdamW. */
  fineTuning: {
    /** For all parameters of a small or a large model, of a ResNet or a transformer for images, for adapters, and for a head alone. */
    learningRates: { small: 1e-4, large: 3e-5, resnet: 3e-4, imageTransformer: 1e-5, adapters: 1e-3, head: 1e-2 },
    /** A model with more parameters is large. */
    largeModel: 50e6,
    weightDecay: 0.01,
    /** The rate rises for this fraction of the steps, and then falls linearly to 0. */
    warmup: 0.1,
    batches: 20,
    /** A language model always has the smallest batch, because it needs a score for every token of its vocabulary at every position. */
    batchRows: { least: 8, most: 32 },
    epochs: 3,
    /** Federated systems need about ten rounds, so their clients make one epoch in each. */
    rounds: { epochs: 5, epochsOfClient: 1 },
    /** Scoring a large model takes long, so a run has few evaluations. */
    evaluations: 3,
    /** The most prompts and answers that are held out. */
    testPairs: 200,
  },
  /** The model for pairs of texts, and its training with Adam. `benchmarks/tables` compares it with the built-in workload. */
  translator: {
    name: 'transformer-seq2seq',
    layers: 2,
    /** The most tokens of each language. */
    vocabulary: 4000,
    /** The model is long enough for this share of the texts, up to `mostTokens`. */
    wholeShare: 0.998,
    mostTokens: 256,
    learningRate: 0.001,
    warmupSteps: 150,
    batchRows: 32,
    steps: 1500,
    epochs: { least: 6, most: 100 },
    /** The most rows that are held out. */
    testRows: 1000,
  },
  /** The model for a plain text, and its training with AdamW. */
  languageModel: {
    name: 'transformer-lm',
    testShare: 0.1,
    /** In characters. */
    leastLength: 1000,
    size: { width: 128, layers: 4, heads: 4 },
    vocabulary: 1024,
    /** The length of a row, and of the longest text that the model can write. */
    tokens: 128,
    learningRate: 0.003,
    weightDecay: 0.1,
    warmupSteps: 100,
    batchRows: 8,
    steps: 2000,
    epochs: { least: 1, most: 10 },
  },
  /** The network for the classes of a graph's nodes, and its training with AdamW. */
  nodes: {
    model: 'mlp:128',
    dropout: 0.5,
    learningRate: 0.01,
    weightDecay: 0.1,
    batchRows: 128,
    steps: 600,
    epochs: { least: 5, most: 100 },
  },
  /** The network for recordings, images and clips, and its training with AdamW. */
  media: {
    name: 'media-cnn',
    /** For a new network or head, and for a network that the user has given. */
    learningRates: { new: 0.005, given: 0.001 },
    weightDecay: 0.05,
    warmupSteps: 30,
    batchRows: 8,
    /** A run ends after this many steps or floating-point operations, as long as the number of epochs stays within `epochs`. */
    steps: 4000,
    flops: 3e12,
    /** Classes below this `share` of the pixels are found late. Their few examples also become brighter and darker, by up to the factor `light`. */
    rarePixels: { share: 0.1, flops: 6.6e12, light: 1.6 },
    epochs: { least: 8, most: 100 },
  },
} as const

/** The model that `mlp` means, and that a saved run used if its settings name no model. */
export const plainModel = `mlp:${ownDefaults.given.units}`

/** The name of `nn.smallCnn`. */
export const imageModel = 'cnn'

/** Whether a name is that of a built-in model, such as `mlp:64,32`. */
export const isModelName = (name: string): boolean => name === ownDefaults.network.name || name === imageModel || !!hiddenUnitsOf(name)

/** Whether a system needs the user's rows without a label, too. */
export const learnsFromUnlabelled = (system: AnySystem | undefined): boolean =>
  system?.kind === 'roles' && system.code.takesUnlabelled === true

/** The name of the model if the user chose none. The line search of `lbfgs` rejects dropout, so it gets the plain model. */
export function defaultModelFor(system: AnySystem | undefined, optimizer: string | undefined): string {
  if (system?.defaultNetwork === 'images') return imageModel
  return system?.defaultNetwork === 'plain' || optimizer === 'lbfgs' ? plainModel : ownDefaults.network.name
}

/** The name of the workload for a model and a dataset, such as `mlp-64-32/adult`. Both names may be those of files. */
export function workloadName(model: string, data: string): string {
  const slug = (text: string): string => text.replaceAll(/[^\p{L}\p{N}.]+/gu, '-').replaceAll(/^-+|-+$/g, '')
  return `${slug(basename(model.replace(/^hf:([^@]*).*/, '$1')).replace(/\.([mc]?[jt]s|onnx)$/, ''))}/${slug(data.replace(/(\.[a-z]+)+$/i, ''))}`
}

/** The hidden layers of `mlp` or `mlp:64,32`. Undefined for any other name. */
export function hiddenUnitsOf(name: string): number[] | undefined {
  const [isMlp, units = ownDefaults.given.units] = /^mlp(?::(\d+(?:,\d+)*))?$/.exec(name) ?? []
  return isMlp ? units.split(',').map(Number) : undefined
}
