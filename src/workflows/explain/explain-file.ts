import type { explainSaved } from './explain-saved.ts'
import { type ExplainFlags, usualTop } from './explaining.ts'
import { type RowReading, rowReadingChecks } from '../predict/file-reading.ts'
import { asScript, requireFreeOutput, scriptChecks, type ScriptOptions } from '../as-script.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { pathOfTable } from '../read/load-data.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { present } from '../../base/present.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'

type ExplainFileOptions = Partial<Pick<ExplainFlags, keyof typeof ownChecks>> & RowReading & WorkerOptions & ScriptOptions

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
export async function explainFile(
  model: string,
  input?: string,
  options: ExplainFileOptions = {},
): Promise<Awaited<ReturnType<typeof explainSaved>>['facts']> {
  for (const [name, path] of Object.entries({ model, ...present({ input }) })) requireKind('explainFile', name, kinds.text, path)
  requireOptions('explainFile', options, known)
  const workflow = await import('./explain-saved.ts')
  return await asScript(options, async (caller) => {
    const path = input === undefined ? undefined : await pathOfTable(input, options, caller.output)
    if (options.output !== undefined) requireFreeOutput('explainFile', options.output, model, [path, options.background])
    return (await workflow.explainSaved(model, path, { top: usualTop, ...options, listsAll: true }, caller)).facts
  })
}
