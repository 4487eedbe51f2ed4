/** Decides which columns or arrays of the user's file are the inputs and the targets of a network. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { Dataset } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { usualLabels } from '../../data/readers/numpy-archive.ts'
import { arrayShapes } from '../../data/readers/numpy.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { columnNames } from '../predict/kept-columns.ts'
import { hasOwnLoss } from '../../nn/forms.ts'
import { elementCount } from '../../nn/graph/graph.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { joinedParts } from '../../nn/join-inputs.ts'
import { arrayNamed, type ArrayShapes, byteScaling, inputArrays, namedInputs, requireArrays } from '../../nn/inference/match-arrays.ts'
import { prefersOwnLoss } from '../../nn/own-loss.ts'
import type { FileSettings } from './load-data.ts'
import { isFromPyTorch, numbersOutputs } from '../../experiments/workloads/choose-head.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import type { WorkloadOptions } from '../../experiments/workloads/workload.ts'
import { cellsOfFlag } from '../flags.ts'

type Settings = FileSettings & { readonly loss?: TrainSpec['loss'] | undefined }

/** `--task values` rules out that targets of 0 and 1 are labels. */
export function withAskedLoss<Given extends FileSettings & WorkloadOptions>(
  settings: Given,
  { target }: Dataset,
  trained?: TrainedModel,
): Given {
  const areValues = settings.task === 'values' && target && rowLength(target) > 1 && !(trained && hasOwnLoss(trained.model))
  return areValues ? { ...settings, train: { loss: 'mean-squared-error', ...settings.train } } : settings
}

/** Reads `--target a,b` as several targets, unless one column has that name. @param path - The local file */
export async function withSeveralTargets(path: string, settings: Settings): Promise<Settings> {
  const { target, task, ...others } = settings
  if (!target?.includes(',')) return settings
  const { sheet, headerRow, encoding } = settings
  const isArchive = (await findReader(path)).id === 'numpy'
  if (!isArchive && (await columnNames(path, present({ sheet, headerRow, encoding }))).includes(target)) return settings
  if (task === 'classes') throw new ConfigError(`--task classes: needs one target — got ${target} (leave it out for labels of 0 and 1)`)
  return { ...others, targets: cellsOfFlag(target) }
}

/** Adds the arrays or columns that a trained model reads. @throws {DataError} if an archive lacks one of them */
export async function readingFor(trained: TrainedModel, path: string, given: Settings): Promise<Settings> {
  const { model, table } = trained
  const settings = await withSeveralTargets(path, given)
  const isOwn = settings.loss === undefined ? prefersOwnLoss(model) : settings.loss === 'model' && hasOwnLoss(model)
  const takesArrays = !(table.text ?? table.image ?? table.preparation ?? table.columns) && (await findReader(path)).id === 'numpy'
  const arrays = takesArrays && settings.rowRules?.findsInputs !== false ? await arrayShapes(path) : undefined
  if (!arrays) return isOwn && joinedParts(model.graph, 'target').length === 0 ? { target: 'none', ...settings } : settings
  return { ...(await withArrays(trained, path, arrays, settings, isOwn)), ...byteScaling(namedInputs(model)) }
}

/** @param isOwn - Whether the model computes the loss */
async function withArrays(trained: TrainedModel, path: string, arrays: ArrayShapes, settings: Settings, isOwn: boolean): Promise<Settings> {
  const { model, table } = trained
  const parts = namedInputs(model)
  const inputs = inputArrays(path, arrays, parts, parts.at(-1)!.end)
  const { target, ...others } = settings
  // `--target` may also be a file, or the column of an array.
  if (settings.targets || (target !== undefined && !arrays.has(target.toLowerCase()))) return { ...settings, inputs }
  const labels = target?.toLowerCase() ?? labelArray(arrays, inputs)
  if (isOwn) {
    const wanted = joinedParts(model.graph, 'target')
    const isRenamed = labels !== undefined && (target !== undefined || (wanted.length === 1 && !arrayNamed(arrays, wanted[0]!.name)))
    return { ...others, inputs, targets: isRenamed ? [labels] : requireArrays(path, arrays, wanted) }
  }
  if (labels === undefined) return { ...settings, inputs }
  // The labels of PyTorch are the numbers of the outputs. Other classes are found in the file, and get a new head.
  const mayBeNumbered = !table.classes && settings.task !== 'classes'
  const hasOwnHead = (inputs?.length ?? 0) > 1 || isFromPyTorch(trained)
  const readLabels = () => readFile(path, { inputs: [labels], targets: [labels] })
  const isNumbered = async () => settings.loss !== undefined || (hasOwnHead && numbersOutputs(trained, await readLabels()))
  if (elementCount(arrays.get(labels)!.slice(1)) > 1 || (mayBeNumbered && (await isNumbered())))
    return { ...(settings.loss === 'cross-entropy' && { task: 'classes' }), ...others, inputs, targets: [labels] }
  return { ...settings, inputs, ...(labels !== usualLabels([...arrays.keys()]) && { target: labels }) }
}

/** An array with a usual name for labels, or the only one that is no input. */
function labelArray(arrays: ArrayShapes, inputs: readonly string[] | undefined): string | undefined {
  const others = [...arrays.keys()].filter((name) => !inputs?.includes(name))
  return usualLabels(others) ?? (inputs && others.length === 1 ? others[0] : undefined)
}
