import { type DeviceChoice, deviceOptions } from '../../nn/device-choice.ts'
import type { EvaluateFlags, EvaluationFacts } from './evaluation.ts'
import { type RowReading, rowReadingChecks } from '../predict/file-reading.ts'
import { asScript, scriptChecks, type ScriptOptions, withTyped } from '../as-script.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { pathOfTable } from '../read/load-data.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'

type EvaluateFileOptions = Pick<EvaluateFlags, keyof typeof ownChecks> & RowReading & WorkerOptions & DeviceChoice & ScriptOptions

const ownChecks = {
  weight: kinds.text,
  out: kinds.text,
  rows: kinds.count,
  generate: kinds.flag,
  tokens: kinds.count,
  saveRows: kinds.flag,
  frame: oneOf('upright', 'stored'),
}

const known = { ...ownChecks, ...rowReadingChecks, ...pickWorkerOptions(spreadOptions), ...deviceOptions, ...scriptChecks }

/**
 * Scores a saved model on a file whose targets are known, and writes a report, exactly as `tutti evaluate` does.
 * @returns the document that the command prints with `--json`
 * @example
 * ```ts
 * const { accuracy } = await evaluateFile('runs/income', 'new-people.csv', { out: 'scores.html' })
 * ```
 */
export async function evaluateFile(model: string, input: string, options: EvaluateFileOptions = {}): Promise<EvaluationFacts> {
  for (const [name, path] of Object.entries({ model, input })) requireKind('evaluateFile', name, kinds.text, path)
  requireOptions('evaluateFile', options, known)
  const { query: _, ...flags } = options
  const { evaluateModel } = await import('./evaluate-model.ts')
  return await asScript(options, async (caller) => {
    const path = await pathOfTable(input, options, caller.output)
    return (await evaluateModel(model, path, withTyped(flags), caller)).facts()
  })
}
