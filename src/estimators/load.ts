import { fileURLToPath } from 'node:url'
import { throwIfAborted } from '../base/abort.ts'
import { ConfigError } from '../base/errors.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../base/option-checks.ts'
import { faultText } from '../base/text/fault-text.ts'
import { findModelFile, findModelToUse, isPretrained } from '../engine/records/find-model.ts'
import { loadPretrained, type PretrainedOptions, pretrainedOptions } from '../nn/inference/load-pretrained.ts'
import { importOptions, type TrainedModel } from '../nn/inference/trained-model.ts'
import type { ImportOptions } from '../nn/onnx/read.ts'
import { policyOf } from '../run/agents/load-policy.ts'
import type { Policy } from '../run/agents/policy.ts'
import type { StreamModel } from '../run/stream/stream-model.ts'
import type { StreamSystem } from '../systems/streams/parts/define-stream.ts'
import type { Forecaster } from './forecast/forecaster.ts'
import type { SavedEstimator } from './load-estimator.ts'
import type { OnnxModel } from './onnx-model.ts'
import { openForecaster, openSaved } from './open-saved.ts'
import type { LinkPredictor } from './links/link-predictor.ts'
import type { Ranker } from './ranking/ranker.ts'

/** The class of each kind of model. */
interface Models {
  readonly network: TrainedModel
  readonly estimator: SavedEstimator
  readonly onnx: OnnxModel
  readonly stream: StreamModel
  readonly policy: Policy
}

/** Any model that {@link load} returns. All have `predictRows` and `close`. */
export type LoadedModel = Models[keyof Models]

/** Options of {@link load}. All except `kind` and `signal` apply to one kind of model, and the others reject them. */
export interface LoadOptions extends PretrainedOptions, Omit<ImportOptions, 'external'> {
  /** The kind of model that you expect. The result then has the type of its class, and another kind is an error (default: any). */
  readonly kind?: keyof Models
  /** For a policy: the id or the file of the environment to play in (default: that of the training, if it is built in). */
  readonly environment?: string
  /** For the model of a stream: the custom system that learned it. */
  readonly system?: StreamSystem
}

type AnyOptions = Omit<LoadOptions, 'kind'> & { readonly kind?: keyof Models | 'forecaster' | 'ranking' | 'links' }

/** For each source of a model: its name in errors, and the options that apply to it. */
const sources = {
  network: { name: 'a network', options: importOptions },
  pretrained: { name: 'a pretrained network', options: pretrainedOptions },
  estimator: { name: 'an estimator', options: {} },
  onnx: { name: 'an estimator as ONNX', options: {} },
  stream: { name: 'the model of a stream', options: { system: kinds.object } },
  policy: { name: 'a policy', options: { environment: kinds.text } },
  forecaster: { name: 'a forecaster', options: {} },
  ranking: { name: 'a ranking', options: {} },
  links: { name: 'a model of links', options: {} },
} as const

const known = {
  kind: oneOf('network', 'estimator', 'onnx', 'stream', 'policy', 'forecaster', 'ranking', 'links'),
  ...Object.assign({}, ...Object.values(sources).map(({ options }) => options)),
  signal: kinds.signal,
}

/**
 * Opens any saved model. It recognises the kind of model by the content, and never runs code from it.
 * @param path - A run folder, an ONNX or safetensors file, `hf:NAME`, or the folder of a pretrained model
 * @throws {ConfigError} if the path does not exist, or an option does not apply to the model
 * @throws {DataError} if the path contains no model, or a damaged one
 * @example
 * ```ts
 * const model = await load('runs/best')
 * const [{ prediction, probability }] = await model.predictRows([{ age: 67, plan: 'family' }])
 * ```
 */
export function load<Kind extends keyof Models = keyof Models>(
  path: string | URL,
  options?: LoadOptions & { readonly kind?: Kind },
): Promise<Models[Kind]>
/** Opens a model that continues time series. */
export function load(path: string | URL, options: Pick<LoadOptions, 'signal'> & { readonly kind: 'forecaster' }): Promise<Forecaster>
/** Opens an estimator that ranks the rows of each query. */
export function load(path: string | URL, options: Pick<LoadOptions, 'signal'> & { readonly kind: 'ranking' }): Promise<Ranker>
/** Opens a model that scores pairs of nodes. */
export function load(path: string | URL, options: Pick<LoadOptions, 'signal'> & { readonly kind: 'links' }): Promise<LinkPredictor>
/** Opens a policy. @typeParam Action - `Float32Array` if the actions are continuous */
export function load<Action>(path: string | URL, options: LoadOptions & { readonly kind: 'policy' }): Promise<Policy<Action>>
export async function load(path: string | URL, options: AnyOptions = {}): Promise<LoadedModel | Forecaster | LinkPredictor> {
  const from = pathOf(path)
  requireOptions('load', options, known)
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as AnyOptions
  throwIfAborted(options.signal)
  const model = await open(from, given)
  throwIfAborted(options.signal)
  return model
}

async function open(from: string, { kind, signal, ...options }: AnyOptions): Promise<LoadedModel | Forecaster> {
  if (isPretrained(from)) {
    requireFit(from, 'pretrained', kind, options)
    return loadPretrained(from, { ...options, ...(signal && { signal }) })
  }
  const file = fileOf(from, kind)
  const forecaster = await openForecaster('load', file)
  if (forecaster) {
    requireFit(from, 'forecaster', kind, options)
    return forecaster
  }
  const { environment, system } = options
  const forNetworks = Object.fromEntries(Object.entries(options).filter(([name]) => name in importOptions))
  const saved = await openSaved('load', file, { ...forNetworks, kind, system })
  const isPolicy = saved.kind === 'network' && kind !== 'network' && (saved.model.table.policy ?? environment) !== undefined
  const found = kind === 'ranking' && 'withRanks' in saved.model ? kind : saved.kind
  requireFit(from, isPolicy ? 'policy' : found, kind, options)
  return isPolicy ? policyOf(saved.model, from, environment) : (saved.model as LoadedModel)
}

function pathOf(path: string | URL): string {
  const text = path instanceof URL ? path.href : path
  requireKind('load', 'path', { expected: 'a path or a file URL', fits: (value) => kinds.text.fits(value) && value !== '' }, text)
  if (/^https?:\/\//.test(text))
    throw new ConfigError(faultText('load: the model is not on this machine', 'a path or hf:NAME', 'a web address', 'download it first'))
  return text.startsWith('file:///') ? fileURLToPath(text) : text
}

/** A folder may have its model in both formats. */
function fileOf(from: string, kind: AnyOptions['kind']): string {
  if (kind === undefined) return findModelToUse('load', from)
  const names = ['model.onnx', 'model.safetensors']
  return findModelFile('load', from, kind === 'estimator' || kind === 'ranking' ? names.toReversed() : names)
}

/** @throws {ConfigError} if the model is not of the expected kind, or an option does not apply to it */
function requireFit(from: string, source: keyof typeof sources, expected: AnyOptions['kind'], given: object): void {
  const { name, options } = sources[source]
  const kind = source === 'pretrained' ? 'network' : source
  if (expected !== undefined && expected !== kind)
    throw new ConfigError(faultText(`load: ${from} has another kind of model`, sources[expected].name, name, `write kind: '${kind}'`))
  const option = Object.keys(given).find((each) => !(each in options))
  if (option === undefined) return
  const owner = Object.values(sources).find((each) => option in each.options)!
  throw new ConfigError(faultText(`load: ${option} does not apply to ${from}`, owner.name, name, 'leave it out'), { option })
}
