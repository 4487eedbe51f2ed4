import { ConfigError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { estimatorClasses } from '../../../estimators/choose-estimator.ts'
import { deliverAfterRun, runNameOf } from '../../../sites/coordinator/deliver.ts'
import { Group } from '../../../sites/coordinator/group.ts'
import { runGroupWorkflow } from '../../../sites/coordinator/group-workflow.ts'
import type { Demo } from '../../../sites/demo.ts'
import { requireOfferedEstimator } from '../../../sites/shared/offered.ts'
import { type RunSettings, settingsOf } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { FitDisplay } from './fit-display.ts'
import { asksForSearch, type FitFlags, portable, shared, workflowTask } from './fit-flags.ts'
import { chooseFolder, optionsOf, reportFit, withResumeHint } from './run-fit.ts'
import { showStages } from '../../terminal/show-stages.ts'

/** Runs `tutti fit --group` and `tutti group demo`. */
export async function fitAtSites(flags: FitFlags, context: CommandContext, start?: (signal: AbortSignal) => Promise<Demo>): Promise<void> {
  const { output } = context
  if (workflowTask(flags)) throw new ConfigError(`--task: sites cannot learn this task — expected classes or values, got ${flags.task}`)
  if (asksForSearch(flags))
    throw new ConfigError('--group: sites fit one estimator — expected one --estimator, such as hist-gradient-boosting')
  const settings = settingsOf(flags, shared) as RunSettings
  const options = await optionsOf(flags, settings)
  const classes = estimatorClasses(options.estimator!)
  for (const each of Object.values(classes)) requireOfferedEstimator(each.name)
  const hasTarget = !('nothing' in classes)
  if (hasTarget && settings.target === undefined) throw new ConfigError('--target: expected the name of the column to predict')
  const dir = chooseFolder(flags, options.estimator!, output)
  using stop = context.interrupts().listen()
  using started = await start?.(stop.signal)
  const onNote = (text: string): void => output.note(text)
  await using group = await Group.open(started?.name ?? flags.group!, {
    home: started?.home,
    timeoutMs: options.timeoutMs,
    signal: stop.signal,
    onNote,
  })
  using clock = showStages(context)
  using display = new FitDisplay(context, stop, options, {
    clock,
    saving: 'a checkpoint after this step',
    cores: undefined,
    isAtSites: true,
  })
  group.hub.runName = runNameOf(dir)
  const [target, ignore] = [
    settings.target === undefined ? undefined : String(settings.target),
    started ? [] : (settings.ignore?.flat().map(String) ?? []),
  ]
  const columns = hasTarget
    ? { target, task: settings.task, ignore, test: flags.test }
    : { ignore: [...ignore, ...(target === undefined ? [] : [target])] }
  const how = {
    ...(flags.resume === undefined ? { out: dir, overwrite: flags.force === true } : { resume: dir }),
    // The group of a demo ends with its command, so it cannot be resumed, and the record gets no path.
    ...present({ flags: started ? undefined : portable(flags) }),
    onEvent: display.onEvent,
    signal: stop.signal,
  }
  async function fitting(): ReturnType<typeof runGroupWorkflow> {
    const table = await group.siteTable(started?.table ?? flags.data, { ...columns, epsilon: flags.epsilon })
    return await runGroupWorkflow(table, { ...options, ...how }, display)
  }
  const fit = await Promise.race([fitting(), ...(started ? [started.failed] : [])]).catch((error: unknown) => {
    throw started ? error : withResumeHint(error, dir)
  })
  display.close()
  if (!started && fit.failure === undefined) await deliverAfterRun(group, dir)
  reportFit(fit, flags, dir, output)
}
