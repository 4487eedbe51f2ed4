import type { Model } from '../../model.ts'
import type { TableJSON } from '../../onnx/metadata.ts'
import type { ParameterSpec } from '../../parameter.ts'
import type { Count } from '../../../base/option-checks.ts'
import type { ModelFolder } from '../hub/model-folder.ts'
import type { Settings } from '../settings.ts'
import type { Weights } from '../weights.ts'
import type { GraphChange } from '../../onnx/options.ts'

/** The size of the input of a pretrained model. */
export interface InputOptions extends GraphChange {
  /** Texts are cut after this many tokens (default: as many as the model was trained for). */
  readonly maxTokens?: Count
  /** The column of a table that has the texts (default: the one with the longest). */
  readonly textColumn?: string
  /** Side of the images, in pixels. Half the side is about four times as fast (default: the size that the model was trained for). */
  readonly imageSize?: Count
}

/** The files and options from which an architecture builds its model. */
export interface Source {
  /** The name of the model, without its owner. */
  readonly name: string
  /** The content of `config.json`. */
  readonly config: Settings
  readonly folder: ModelFolder
  readonly weights: Weights
  readonly options: InputOptions
}

/** A model of tutti's layers, and where its values are. */
export interface Built {
  readonly model: Model
  /** How the model reads rows, and the names of its classes. */
  readonly table: Omit<TableJSON, 'preparation' | 'origin'>
  /** Absent for a model that was converted from ONNX. */
  readonly names?: LayerNames
  /** Reads the values of one parameter. */
  valuesOf(parameter: ParameterSpec): Float32Array
}

/** Builds the models of one `model_type` in `config.json`. To add one, write its file and a row in `table.ts`. */
export type Architecture = (source: Source) => Promise<Built>

/**
 * Rules that turn tutti's layer names into those of a file: `['block*.ffn1', 'encoder.layer.*.intermediate.dense']`. `*` stands for the same
 * number on both sides. A rule may also name a whole parameter.
 */
export type LayerNames = readonly (readonly [ours: string, theirs: string])[]

/** The name of a parameter in the file. A parameter without a rule keeps its name, and the `gain` of a norm becomes its `weight`. */
export function nameInFile(name: string, rules: LayerNames): string {
  const plain = name.replace(/\.gain$/, '.weight')
  for (const [ours, theirs] of rules) {
    const found = new RegExp(`^${ours.replaceAll('.', '\\.').replaceAll('*', '(\\d+)')}(?=\\.|$)`).exec(plain)
    if (found === null) continue
    const numbers = found.slice(1)
    return theirs.replaceAll('*', () => numbers.shift()!) + plain.slice(found[0].length)
  }
  return plain
}
