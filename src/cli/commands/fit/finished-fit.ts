/** `--resume-or-start` keeps a finished fit only if the same command would give it again. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CheckpointError } from '../../../base/errors.ts'
import { hasFingerprint } from '../../../data/fingerprint.ts'
import { readConfig } from '../../../engine/records/run-folder.ts'
import { withoutLogins } from '../../../fabric/broker/broker-url.ts'
import { type RunSettings, settingsOf } from '../../options/run-options.ts'
import type { Output } from '../../terminal/output.ts'
import { seriesFlags } from '../forecast/flags.ts'
import { loadForFit } from '../../../workflows/fit/read-for-fit.ts'
import { type FitFlags, portable, shared } from './fit-flags.ts'
import { optionsOf } from './run-fit.ts'
import { flagOf } from '../../../workflows/flags.ts'
import { forWorkflow } from '../../options/workflow-flags.ts'

/**
 * Prints the model in `--out`, and writes a missing file of `--save`.
 * @param free - The flags that do not change the model
 * @returns false if no record says how the model was fitted
 * @throws {CheckpointError} if the flags or the rows have changed
 */
export async function showFinishedFit(flags: FitFlags, free: readonly string[], output: Output): Promise<boolean> {
  const { out: dir = '', save } = flags
  const fit = readConfig(dir)?.options?.['fit'] as { flags: FitFlags; fingerprint: string } | undefined
  if (!fit) return false
  const refuse = (what: string): Error =>
    new CheckpointError(
      `resume: ${dir} has a finished fit, but ${what} has changed (choose another --out, or replace --resume-or-start with --force)`,
    )
  const given = withoutLogins({ ...portable(flags) })
  const differs = (name: string): boolean => JSON.stringify(given[name]) !== JSON.stringify(fit.flags[name])
  const changed = Object.keys({ ...fit.flags, ...given }).find((name) => !free.includes(name) && differs(name))
  if (changed !== undefined) throw refuse(flagOf(changed))
  if (flags.group === undefined && !hasFingerprint(await rowsOf(flags, output), fit.fingerprint)) throw refuse('the table')

  const model = join(dir, 'model.safetensors')
  if (save !== undefined && !existsSync(save)) {
    const { load } = await import('../../../estimators/load.ts')
    const finished = await load<'estimator'>(model)
    finished.save(save)
  }
  output.note(`the fit in ${dir} has finished: nothing was left to do (for a new fit, choose another --out)`)
  output.result({ status: 'done', model, dir }, () => `model     ${model}`)
  return true
}

async function rowsOf(flags: FitFlags, output: Output) {
  const settings = settingsOf(flags, shared) as RunSettings
  if (!seriesFlags.some((name) => name in flags))
    return await loadForFit(flags.data, forWorkflow(settings), await optionsOf(flags, settings), output)
  return await (await import('../forecast/fit-series.ts')).seriesOf(flags, settings, output)
}
