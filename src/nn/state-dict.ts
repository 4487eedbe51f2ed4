/** The way back to PyTorch: how the parameters of an imported model become the `state_dict` of its module. */
import type { ParameterSpec } from './parameter.ts'

/** One tensor of a `state_dict`. Tied tensors name the same parameter. */
export interface StateTensor {
  /** Absent if the tensor has no elements. */
  readonly parameter?: string
  /** The shape in PyTorch. */
  readonly shape: readonly number[]
  readonly isTransposed?: boolean
  /** Whether it is a mask whose infinite elements are stored as large numbers. */
  readonly hasInfinity?: boolean
}

/** The `state_dict` of the module that a model was exported from, as plain data. */
export interface StateDict {
  /** Absent if the file does not list its parameters. */
  readonly tensors?: Readonly<Record<string, StateTensor>>
  /** The keys whose values the file lacks. */
  readonly absent?: readonly string[]
  /** The keys that the exporter has merged or cut. */
  readonly merged?: readonly string[]
  /** The parts of PyTorch's training step that tutti leaves out. */
  readonly skipped?: readonly string[]
  /** Says that the module seems to compute a loss that tutti does not use. */
  readonly lossWarning?: string
  /** No code reads this table, but stored fingerprints include it (`stored/imported-names.ts`). @internal */
  readonly formerNames?: Readonly<Record<string, readonly string[]>>
}

interface Imported {
  readonly parameters: readonly ParameterSpec[]
  readonly stateDict?: StateDict
}

export const exportAgain = 'export it with torch.onnx.export(…, optimize=False)'

/** The first few names of a list, for a message. */
export function someOf(names: readonly string[]): string {
  return names.slice(0, 4).join(', ') + (names.length > 4 ? ` and ${names.length - 4} more` : '')
}

/** Drops the tensors of all other parameters, because a new layer may take their names. */
export function stateOfKept({ stateDict }: Imported, kept: readonly ParameterSpec[]): Pick<Imported, 'stateDict'> {
  if (!stateDict?.tensors) return {}
  const names = new Set([undefined, ...kept.map(({ name }) => name)])
  const tensors = Object.entries(stateDict.tensors).filter(([, { parameter }]) => names.has(parameter))
  return { stateDict: { ...stateDict, tensors: Object.fromEntries(tensors) } }
}

/** The trained parameters that the module does not have, such as a new head. Adapters do not count, because they are merged. */
export function addedParameters({ parameters, stateDict }: Imported): ParameterSpec[] {
  const known = new Set(Object.values(stateDict?.tensors ?? {}).map(({ parameter }) => parameter))
  return parameters.filter(({ name }) => !known.has(name) && !/\.(constant(-\d+)?|adapter\.(up|down))$/.test(name))
}

/** The reasons why a model does not train as in PyTorch, or why its weights do not load with `strict=True`. */
export function stateDictWarnings(model: Imported, isPreprocessed = false): string[] {
  if (model.stateDict === undefined) return []
  const { tensors, absent = [], merged = [], skipped = [] } = model.stateDict
  if (tensors === undefined)
    return [
      `the ONNX file does not list PyTorch's parameters, so tutti guesses them, and they may not load into the module (${exportAgain}, without dynamo=False)`,
    ]
  if (merged.length > 0)
    return [
      `the exporter has merged or cut ${someOf(merged)}, so the model trains differently, and its weights cannot return to PyTorch (${exportAgain})`,
    ]
  const warnings: string[] = []
  const added = addedParameters(model).map(({ name }) => name)
  if (skipped.length > 0) warnings.push(`unlike PyTorch, tutti trains without ${someOf(skipped)}`)
  if (absent.length > 0)
    warnings.push(
      `the ONNX file lacks ${someOf(absent)}, which the model never reads by that name, so the exported weights are incomplete (load them with strict=False)`,
    )
  if (added.length > 0)
    warnings.push(
      `the model has a new head (${added.join(', ')}), so give the PyTorch module the same layer, and load the exported weights with strict=False`,
    )
  if (isPreprocessed) warnings.push('tutti preprocesses the rows, so the trained weights need the same preprocessing in PyTorch')
  return warnings
}
