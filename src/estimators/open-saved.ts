/** Recognises a model file by its content, and opens it. Each kind of model loads only the modules that it needs. */
import { basename, dirname } from 'node:path'
import { DataError } from '../base/errors.ts'
import { readSaved } from '../base/files/read-saved.ts'
import { readHeader } from '../base/files/safetensors-header.ts'
import { faultText } from '../base/text/fault-text.ts'
import { isPretrained } from '../engine/records/find-model.ts'
import { isEstimator, streamModelKind } from '../nn/inference/is-estimator.ts'
import type { TrainedModel } from '../nn/inference/trained-model.ts'
import type { ImportOptions } from '../nn/onnx/read.ts'
import { decodeFile, RangeFile } from '../nn/pretrained/onnx-file/decode-file.ts'
import type { StreamModel } from '../run/stream/stream-model.ts'
import type { StreamSystem } from '../systems/streams/parts/define-stream.ts'
import type { Forecaster } from './forecast/forecaster.ts'
import type { Member } from './meta-estimator.ts'
import type { OnnxModel } from './onnx-model.ts'
import { answerer } from '../nn/inference/answerer.ts'
import { DriftCheck } from './trust/drift.ts'
import { readProfile } from './trust/profile.ts'
import type { LinkPredictor } from './links/link-predictor.ts'

/** An open model file. A policy is a network. */
export type Saved =
  | { readonly kind: 'network'; readonly model: TrainedModel }
  | { readonly kind: 'estimator'; readonly model: Member }
  | { readonly kind: 'onnx'; readonly model: OnnxModel }
  | { readonly kind: 'stream'; readonly model: StreamModel }
  | { readonly kind: 'links'; readonly model: LinkPredictor }

/** How to open a file. */
export interface Opening extends Omit<ImportOptions, 'external'> {
  /** Decides how an ONNX file is read (default: as a network if that is possible). */
  readonly kind?: string | undefined
  readonly system?: StreamSystem | undefined
}

/** @param who - The start of error messages @throws {DataError} if the file is incomplete, or contains no model */
export async function openSaved(who: string, path: string, opening: Opening = {}): Promise<Saved> {
  const saved = await openFile(who, path, opening)
  const profile = readProfile(path)
  if (profile) saved.model[answerer]().checkDrift = () => new DriftCheck(profile)
  return saved
}

async function openFile(who: string, path: string, { kind, system, ...options }: Opening): Promise<Saved> {
  const content = contentOf(who, path)
  if (content === 'forecaster')
    throw new DataError(`${who}: ${path} contains a forecaster — expected a model of single rows (use tutti predict or tutti evaluate)`)
  if (content === 'stream') {
    const { StreamModel } = await import('../run/stream/stream-model.ts')
    return { kind: 'stream', model: StreamModel.load(path, system && { system }) }
  }
  if (content === 'estimator') return { kind: 'estimator', model: (await import('./recipe.ts')).modelFromBytes(readSaved(path), path) }
  if (content === 'ranker') return { kind: 'estimator', model: (await import('./ranking/ranker.ts')).Ranker.read(path) }
  if (content === 'links') return { kind: 'links', model: (await import('./links/link-predictor.ts')).LinkPredictor.read(path) }
  const asOnnx = async (): Promise<Saved> => ({ kind: 'onnx', model: (await import('./onnx-model.ts')).OnnxModel.read(path) })
  if (kind === 'onnx' || isEstimator(path)) return asOnnx()
  try {
    const model = (await import('../nn/inference/trained-model.ts')).loadModel(path, options)
    const mayBeTransformer = content === 'converted' && kind === undefined && options.output === undefined
    if (mayBeTransformer && (await hasSeveralValues(model))) return asOnnx()
    return { kind: 'network', model }
  } catch (error) {
    if (!(error instanceof DataError) || kind === 'network') throw error
    // Forests and other models of skl2onnx have operators that no network has.
    return asOnnx().catch((other: unknown) => {
      throw other instanceof DataError ? error : other
    })
  }
}

/** Undefined if the file has another kind of model. */
export async function openForecaster(who: string, path: string): Promise<Forecaster | undefined> {
  if (/\.onnx$/i.test(path) || contentOf(who, path) !== 'forecaster') return undefined
  return (await import('./forecast/forecaster.ts')).Forecaster.read(path)
}

/** A network's values count as the scores of classes. But a converted PCA, scaler or regression has no classes. */
async function hasSeveralValues(network: TrainedModel): Promise<boolean> {
  const [{ networkClasses }, { scoresOf }] = await Promise.all([import('../nn/inference/network-answers.ts'), import('../nn/scores.ts')])
  return networkClasses(network) !== undefined && scoresOf(network.model) === 'scores'
}

function contentOf(who: string, path: string): 'onnx' | 'converted' | 'estimator' | 'stream' | 'forecaster' | 'ranker' | 'links' {
  const refuse = (what: string, got: string, fix: string, cause?: unknown): DataError =>
    new DataError(faultText(`${who}: ${path} ${what}`, 'a model as ONNX or safetensors', got, fix), { path }, cause)
  let head: Uint8Array = new Uint8Array(0)
  let metadata: Readonly<Record<string, string>>
  try {
    using file = new RangeFile(path)
    head = file.read([0, Math.min(file.size, 9)])
    if (!startsSafetensors(head)) {
      const { irVersion, producerName } = decodeFile(path, 'head')
      if (!Number(irVersion)) throw new RangeError('the file names no version of ONNX')
      return /^(skl2onnx|onnxmltools)$/i.test(producerName ?? '') ? 'converted' : 'onnx'
    }
    const copy = (at: number, into: Uint8Array): void => into.set(file.read([at, at + into.length]))
    metadata = readHeader({ size: file.size, copy, close() {} }, (what) => new DataError(what)).metadata
  } catch (cause) {
    if (cause instanceof Error && 'syscall' in cause)
      throw refuse('cannot be read', String((cause as NodeJS.ErrnoException).code), 'check its permissions', cause)
    // An ONNX file starts with the tag of its version, 8.
    const isModel = head.length === 0 || head[0] === 8 || startsSafetensors(head)
    if (!isModel) throw refuse('is not a model', ...otherFormat(path, head), cause)
    throw refuse('is damaged', head.length === 0 ? 'an empty file' : 'an incomplete file', 'copy or save it again', cause)
  }
  if (metadata['estimator'] === 'Forecaster') return 'forecaster'
  if (metadata['estimator'] === 'Pipeline' && 'within' in metadata) return 'ranker'
  if (metadata['estimator'] === 'Pipeline' && 'links' in metadata) return 'links'
  if (metadata['estimator'] !== undefined) return metadata['estimator'] === streamModelKind ? 'stream' : 'estimator'
  const folder = dirname(path)
  const fix = isPretrained(folder) ? `pass ${folder}` : basename(folder) === 'checkpoint' ? `pass ${dirname(folder)}` : 'use its ONNX file'
  throw refuse('has only the weights of a model', 'tensors without a graph', fix)
}

/** Names the format of a file that tutti does not read, and the way to a file that it reads. */
function otherFormat(path: string, head: Uint8Array): [got: string, fix: string] {
  if (/(\.pth?|\.ckpt|pytorch_model\.bin)$/i.test(path)) return ['a file of PyTorch', 'convert it with torch.onnx.export']
  const startsPickle = head[0] === 0x80 && head[1] >= 2 && head[1] <= 5
  if (startsPickle || /\.(pkl|pickle|joblib)(\.\w+)?$/i.test(path))
    return ['a pickle of Python', 'convert it to ONNX with skl2onnx, or with onnxmltools for LightGBM and XGBoost']
  if (/^(tree\r?\n|\{"learner|\{L)/.test(String.fromCharCode(...head)))
    return ['a file of LightGBM or XGBoost', 'convert it to ONNX with onnxmltools']
  return ['another format', 'name a run folder, or a file that save has written']
}

/** A safetensors file starts with the length of its JSON header, in eight bytes. */
const startsSafetensors = (head: Uint8Array): boolean => head[7] === 0 && head[8] === '{'.charCodeAt(0)
