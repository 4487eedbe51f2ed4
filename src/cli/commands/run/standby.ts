import { resolve } from 'node:path'
import { TuttiError } from '../../../base/errors.ts'
import { isLocked } from '../../../engine/records/folder-lock.ts'
import { RunFolder, readConfig } from '../../../engine/records/run-folder.ts'
import { standBy } from '../../../engine/records/standby.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'

const endings = { done: 'has finished', interrupted: 'was stopped', failed: 'has failed' } as const

/** Runs `tutti run --standby`. */
export async function runStandby(dir: string, { output, endWith }: CommandContext, takeOver: () => Promise<void>): Promise<void> {
  // An unusable folder must fail now, and not when the driver is lost.
  new RunFolder(dir)
  for (;;) {
    output.note(`standing by for the run in ${dir}${readConfig(dir) ? '' : ', which has not started yet'}`)
    const status = await standBy(dir)
    if (status !== 'lost') {
      output.result({ dir: resolve(dir), status, tookOver: false }, () => `the run ${endings[status]}, so the standby ends`)
      return endWith(status === 'failed' ? exitCodes.failed : exitCodes.done)
    }
    output.note('the driver is lost; taking over')
    try {
      return await takeOver()
    } catch (error) {
      // Another standby may have been faster. It may also have moved the settings or the checkpoint before this one could read them.
      const isTaken = error instanceof TuttiError && (error.details['isLocked'] || (error.isUsage && isLocked(dir)))
      if (!isTaken) throw error
    }
  }
}
