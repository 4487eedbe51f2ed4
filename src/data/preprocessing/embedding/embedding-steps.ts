import type { Embedded, ModelInput } from '../automatic.ts'
import type { ColumnSteps } from '../column-transformer.ts'
import { MinMaxScaler } from '../min-max-scaler.ts'
import { BasicEmbedder, TextEmbedder } from './text-embedder.ts'

/** The steps for embedded columns. An embedding is not standardised, because that would give its noise as much weight as its signal. */
export function embeddingSteps(takes: ModelInput, embedded: Embedded | undefined): ColumnSteps[] {
  if (!embedded) return []
  const embedder = new (embedded.isBasic ? BasicEmbedder : TextEmbedder)({ model: embedded.model })
  return [['embeddings', takes.endsWith('shares') ? [embedder, new MinMaxScaler({ clip: true })] : embedder, embedded.columns]]
}
