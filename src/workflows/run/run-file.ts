import type { RunOptions } from '../../run/options/spec.ts'
import type { OwnSettings } from './own-settings.ts'
import { asScript, scriptChecks, type ScriptOptions } from '../as-script.ts'
import type { TrainRun } from '../../run/train-result.ts'
import { asPrivateAs } from '../../data/files/as-private-as.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import { rowRulesOf } from '../../run/launch/same-rows.ts'
import { tableChecks } from '../read/reading-settings.ts'
import { warnIfInterrupted } from '../../run/warn-if-interrupted.ts'
import { withAutoResume } from '../../run/options/auto-resume.ts'
import { withListeners } from '../../base/callbacks.ts'
import type { WorkloadOptions } from '../../experiments/workloads/workload.ts'

/** Options of {@link runFile}. */
export interface RunFileOptions
  extends Omit<OwnSettings, 'data' | 'task' | 'rowRules' | 'signal' | 'system'>,
    Pick<WorkloadOptions, 'system'>,
    ScriptOptions {
  /** With `text`, the model learns to write the target (default: by the target). */
  readonly task?: 'classes' | 'values' | 'text'
  readonly onEvent?: RunOptions['onEvent']
}

/**
 * Reads a table or a collection of files, and trains a network on it, exactly as `tutti run --data` does. @throws as `train`
 * @example
 * ```ts
 * const { model, summary } = await runFile('people.csv', { target: 'income', out: 'runs/income' })
 * ```
 */
export async function runFile(path: string, options: RunFileOptions = {}): Promise<TrainRun> {
  requireKind('runFile', 'path', kinds.text, path)
  requireKind('runFile', 'options', kinds.object, options)
  const { askedSystem, recipeChecks, trainRecipe } = await import('./train-own.ts')
  const { defaultModelOf, loadOwn } = await import('./load-workload.ts')
  const { isTrained, refuseFineTuning } = await import('./fine-tune.ts')
  const { onEvent, ...all } = await withAutoResume(options)
  const known = { ...tableChecks, ...recipeChecks, ...scriptChecks, ...ownChecks }
  const entries = Object.entries(all)
  requireOptions('runFile', Object.fromEntries(entries.filter(([name]) => Object.hasOwn(known, name))), known)
  const training = Object.fromEntries(entries.filter(([name]) => !Object.hasOwn(known, name)))
  return await asScript(options, async ({ output }) => {
    const asked = { ...all, data: path, system: askedSystem(all), rowRules: rowRulesOf(all.resume) } as OwnSettings
    const settings = { ...asked, model: asked.model ?? (await defaultModelOf(asked)) }
    if (!isTrained(settings.model)) refuseFineTuning(settings)
    const loaded = await loadOwn(settings, output)
    using _private = asPrivateAs(loaded.data)
    const run = present({ signal: options.signal, onEvent })
    return await warnIfInterrupted('runFile', run, () =>
      withListeners(run, (watched) => trainRecipe(loaded, training, watched, output.note)),
    )
  })
}

const ownChecks = { model: kinds.text, edges: kinds.text, template: kinds.flag, task: oneOf('classes', 'values', 'text') }
