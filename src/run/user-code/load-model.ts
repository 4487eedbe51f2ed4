import { ConfigError } from '../../base/errors.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { Model } from '../../nn/model.ts'
import type { TrainSpec } from '../options/spec.ts'
import { importUserModule } from './user-module.ts'

/** The model that a file exports. @throws {ConfigError} if there is none */
export async function loadModelFile(file: string): Promise<TrainSpec['model']> {
  const exported = await importUserModule(file)
  const isModel = (value: unknown): value is TrainSpec['model'] =>
    value instanceof Model || value instanceof TrainedModel || typeof value === 'function'
  const found = [exported['default'], ...Object.values(exported)].find(isModel)
  if (found !== undefined) return found
  const got = Object.keys(exported).join(', ') || 'no exports'
  throw new ConfigError(
    `--model: ${file} exports no model — expected a default export: a model, or (columns, outputs) => nn.mlp([columns, 64, outputs]), got ${got}`,
  )
}
