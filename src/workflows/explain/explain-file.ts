import { type RowReading, rowReadingChecks } from '../predict/file-reading.ts'
import { asScript, requireFreeOutput, scriptChecks, type ScriptOptions } from '../as-script.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { pathOfTable } from '../read/load-data.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { present } from '../../base/present.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'
import { type ExplainFlags, usualTop } from './explain-flags.ts'
import type { Dependence } from '../../estimators/explain/partial-dependence.ts'
import type { Explanation, RowExplanation } from '../../estimators/explain/explain.ts'
import type { Importance } from '../../estimators/explain/permutation-importance.ts'

type ExplainFileOptions = Partial<Pick<ExplainFlags, keyof typeof ownChecks>> & RowReading & WorkerOptions & ScriptOptions

/** The result of an explanation. Rows get `explanations`, and a whole model gets `importances` and `partialDependence`. */
interface ExplanationFacts extends Pick<Explanation, 'method' | 'unit' | 'backgroundRows'> {
  readonly model: string
  readonly rows: number
  /** Absent if they are written to `output`. */
  readonly explanations?: readonly (RowExplanation & { readonly row: number })[]
  readonly importances?: readonly Importance[]
  readonly partialDependence?: readonly Dependence[]
}

const ownChecks = {
  output: kinds.text,
  class: kinds.text,
  background: kinds.text,
  method: oneOf('treeshap', 'linear', 'ig', 'shapley'),
  rows: kinds.count,
  top: kinds.count,
  keep: kinds.array,
}

const known = { ...ownChecks, ...rowReadingChecks, ...pickWorkerOptions(spreadOptions), ...scriptChecks }

/**
 * Explains the predictions for the rows of a file, or without one the whole model, exactly as `tutti explain` does.
 * @returns the document that the command prints with `--json`
 * @example
 * ```ts
 * await explainFile('runs/income', 'new-people.csv', { output: 'why.csv' })
 * ```
 */
export async function explainFile(model: string, input?: string, options: ExplainFileOptions = {}): Promise<ExplanationFacts> {
  for (const [name, path] of Object.entries({ model, ...present({ input }) })) requireKind('explainFile', name, kinds.text, path)
  requireOptions('explainFile', options, known)
  const workflow = await import('./explain-saved.ts')
  return await asScript(options, async (caller) => {
    const path = input === undefined ? undefined : await pathOfTable(input, options, caller.output)
    if (options.output !== undefined) requireFreeOutput('explainFile', options.output, model, [path, options.background])
    return (await workflow.explainSaved(model, path, { top: usualTop, ...options, listsAll: true }, caller)).facts
  })
}
