/** Sends made-up requests before the server is ready, so that no client waits for a compilation or for the check of a GPU. */
import { ConfigError, TuttiError } from '../../../base/errors.ts'
import type { Answerer } from '../../../nn/inference/answerer.ts'
import type { DeviceChoice } from '../../../nn/device-choice.ts'
import type { AnswerRows } from './inference-protocol.ts'
import type { RequestForm } from './request-form.ts'
import { isObject } from './request-rows.ts'
import type { TrainedColumns } from '../../../data/preprocessing/column-block.ts'
import { costlyColumns } from '../../../data/preprocessing/fitted.ts'

/** A GPU has a program for each of a few lengths of text. Each is about twice the last one, so these numbers of words meet all of them. */
const wordCounts = Array.from({ length: 24 }, (_, at) => Math.ceil(2 * 1.45 ** at))

/** @returns the prediction for the example, or undefined if the model rejects its made-up values */
export async function warmUp(model: Answerer, form: RequestForm, answer: AnswerRows, { device }: DeviceChoice) {
  const isFatal = (error: unknown): boolean =>
    error instanceof ConfigError || (device === 'gpu' && !(error instanceof TuttiError && error.isUsage))
  const attempt = (rows: readonly unknown[]) => answer(rows).catch((error: unknown) => (isFatal(error) ? Promise.reject(error) : undefined))
  const sample = await attempt(form.example)
  if (device === 'gpu' && model.task !== 'texts') for (const row of longerTexts(model, form)) await attempt([row])
  return sample?.predictions[0]
}

/** The example with ever longer texts. Empty if the model reads none. */
function longerTexts({ inputs }: Answerer, { example: [row], inputs: fields }: RequestForm): unknown[] {
  const texts = wordCounts.map((count) => 'a '.repeat(count).trimEnd())
  if (typeof row === 'string') return inputs.kind === 'texts' ? texts : []
  const names = inputs.kind === 'columns' ? embeddedColumns(inputs.like) : fields.map(({ name }) => name)
  if (!isObject(row) || names.length === 0) return []
  return texts.map((text) => ({ ...row, ...Object.fromEntries(names.map((name) => [name, text])) }))
}

function embeddedColumns({ parts = [], columns }: TrainedColumns): string[] {
  return parts.flatMap((part) => (costlyColumns([part]) > 0 ? Array.from(part.columns, (at) => columns[at]!.name) : []))
}
