import { AbortError, ConfigError, errorFromJSON, errorToJSON, reworded, TuttiError } from '../../../base/errors.ts'
import { requireWritable } from '../../../base/files/replace-file.ts'
import { lazyOf } from '../../../data/disk/lazy-tensor.ts'
import type { MetricId } from '../../../estimators/automl/search-metrics.ts'
import { estimatorClasses } from '../../../estimators/choose-estimator.ts'
import { hasCheckpoint } from '../../../workflows/fit/fit-state.ts'
import { FittedFile } from '../../../workflows/fit/fitted-file.ts'
import { runWorkflow } from '../../../workflows/fit/run-workflow.ts'
import type { Fitted, WorkflowOptions } from '../../../workflows/fit/workflow.ts'
import { defaultRunFolder } from '../../../run/launch/run-config.ts'
import { nameOfData } from '../../../workflows/read/load-data.ts'
import { claimRunFolder } from '../../files/record-folder.ts'
import { type RunSettings, settingsOf, spreadOf } from '../../options/run-options.ts'
import { sharedCores } from '../../options/shared-cores.ts'
import { systemNamed } from '../../options/user-system.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { exitCodeOf, exitCodes } from '../../terminal/failure.ts'
import { formatCount } from '../../../base/text/format.ts'
import type { Output } from '../../terminal/output.ts'
import { camelCase } from '../../terminal/parse.ts'
import { present } from '../../../base/present.ts'
import { loadForFit } from '../../../workflows/fit/read-for-fit.ts'
import { FitDisplay } from './fit-display.ts'
import { asksForSearch, type FitFlags, portable, shared, workflowTask } from './fit-flags.ts'
import { printFit } from './fit-report.ts'
import { showStages } from '../../terminal/show-stages.ts'
import { withHostWorkers } from '../../../estimators/automl/search-models.ts'
import { checkHostsOf } from '../../../run/launch/check-hosts-of.ts'
import { requireTaskOptions } from '../../../workflows/fit/task-options.ts'
import { forWorkflow } from '../../options/workflow-flags.ts'

/** Runs `tutti fit`: reads the data, runs the workflow of the library, and prints its result. */
export async function runFit(flags: FitFlags, context: CommandContext): Promise<void> {
  const { output } = context
  using stop = context.interrupts()
  const settings = settingsOf(flags, shared) as RunSettings
  const options = await optionsOf(flags, settings)
  requireTaskOptions(options)
  const { estimator } = options
  const dir = chooseFolder(flags, estimator ?? 'best', output)
  await checkHostsOf(options, stop.signal)
  using clock = showStages(context)
  clock.enter('read')
  const data = await loadForFit(
    flags.data,
    { ...forWorkflow(settings), ...present({ sides: flags.sides }) },
    { ...options, ...(flags.resume !== undefined && { resume: flags.resume }) },
    output,
  )
  // With large data, the command reports its phases, and waits for a checkpoint after Ctrl-C.
  const isLarge = estimator !== undefined && lazyOf(data.features) !== undefined
  if (isLarge && !output.json) output.note(`preparing ${formatCount(data.rows)} rows`)
  const saving = estimator === undefined ? 'the trials that are running' : isLarge ? 'a checkpoint after this step' : undefined
  using display = new FitDisplay(context, stop, withHostWorkers(options, data), { clock, saving, cores: sharedCores(settings) })
  const how = {
    ...(flags.resume === undefined ? { out: dir, overwrite: flags.force === true } : { resume: dir }),
    ...(estimator === undefined && { onProgress: display.onProgress }),
    onEvent: display.onEvent,
    signal: stop.signal,
  }
  const fit = await runWorkflow(data, { ...options, ...how, flags: portable(flags) }, display).catch((error: unknown) => {
    if (display.earlyModel !== undefined && !output.json) display.onNote(`a usable model is in ${display.earlyModel}`)
    throw display.stage === 'score' ? error : withResumeHint(withSetHint(error, flags), dir)
  })
  display.close()
  if (fit.failure !== undefined && (isLarge || exitCodeOf(fit.failure) === exitCodes.interrupted)) output.note(resumeHint(dir))
  reportFit(fit, flags, dir, output)
}

/** Prints the result, and writes the file of `--save`. @throws if a model could not be saved, or if the second fit has failed */
export function reportFit(fit: Fitted, flags: FitFlags, dir: string, output: Output): void {
  printFit(fit, dir, output, workflowTask(flags))
  // This comes last, because some estimators cannot be saved as ONNX, and the scores should be printed anyway.
  const [file, copy] = [fit.files!.model, flags.save === undefined ? undefined : new FittedFile(flags.save)]
  if (copy) {
    copy.save(fit.complete)
    output.print(`saved     ${copy.path}`)
  }
  FittedFile.requireSaved(copy ? [file, copy] : [file])
  if (fit.failure !== undefined) throw afterScoring(fit.failure, file.path, fit.modelRows)
}

/** Converts the flags to options of the workflow. @throws {ConfigError} for an unknown estimator */
export async function optionsOf(flags: FitFlags, settings: RunSettings): Promise<WorkflowOptions> {
  const { split, test, weight, refit, embed, embedColumns, minutes, trials, ensemble, metric, positive, system, systemSet } = flags
  const { device, precision, threshold } = flags
  const set = Object.fromEntries(flags.set ?? [])
  const given = present({
    seed: settings.seed,
    task: workflowTask(flags),
    within: flags.within,
    better: flags.better,
    device,
    precision,
    positive,
    threshold,
  })
  const common = { ...spreadOf(settings), ...given, split, test, weight, refit, embed, embedColumns, set }
  const estimators = flags.estimator?.split(',').map((each) => each.trim())
  for (const id of estimators ?? []) estimatorClasses(id)
  if (asksForSearch(flags))
    return {
      ...common,
      estimators,
      minutes,
      trials,
      ensemble,
      metric: metric === undefined ? undefined : (camelCase(metric) as MetricId),
    }
  return {
    ...common,
    ...(system !== undefined && { system: await systemNamed(system) }),
    ...(systemSet?.length && { systemOptions: Object.fromEntries(systemSet) }),
    estimator: estimators?.[0],
  }
}

/**
 * Chooses the run folder, before any data is read.
 * @param id - The name of the estimator in the default folder name
 * @throws {ConfigError} if the folder contains another run, or if the file of `--save` cannot be written
 */
export function chooseFolder(flags: FitFlags, id: string, output: Output): string {
  if (flags.save !== undefined && !/\.(onnx|safetensors)$/i.test(flags.save))
    throw new ConfigError(`--save: unknown format — expected a file that ends in .onnx or .safetensors, got ${flags.save}`)
  if ((flags.embed !== undefined || flags.task === 'links') && /\.onnx$/i.test(flags.save ?? ''))
    throw new ConfigError(
      `--save: a model with ${flags.embed === undefined ? '--task links' : '--embed'} cannot be written as ONNX — expected a file that ends in .safetensors, got ${flags.save}`,
    )
  if (flags.save !== undefined) requireWritable(flags.save)
  const dir = flags.resume ?? flags.out ?? defaultRunFolder(`${id}-${nameOfData(flags.data)}`, new Date())
  claimRunFolder(dir, flags)
  output.watcher?.onFolder(dir, flags)
  if (flags.resume !== undefined && !output.json) output.note(`resuming ${dir}: reading the data again`)
  return dir
}

const resumeHint = (dir: string): string => `continue with: tutti fit --resume ${dir}`

/** After an interrupt or a lost worker, adds the command that resumes the fit, if there is a checkpoint. */
export function withResumeHint(error: unknown, dir: string, canResume = hasCheckpoint(dir)): unknown {
  if (!canResume) return error
  if (exitCodeOf(error) === exitCodes.interrupted) return new AbortError(`interrupted; ${resumeHint(dir)}`)
  return error instanceof TuttiError && error.code === 'PEER_LOST' ? reworded(error, `${error.message}; ${resumeHint(dir)}`) : error
}

/** Adds to an error of the second fit that the model of the first fit is saved. */
function afterScoring(error: unknown, path: string, rows: number): TuttiError {
  const kept = `${path} is the model that was scored, fitted on ${formatCount(rows)} rows`
  if (exitCodeOf(error) === exitCodes.interrupted) return new AbortError(`interrupted while fitting all rows; ${kept}`)
  const { code, message, details } = errorToJSON(error)
  return Object.assign(errorFromJSON({ code, message: `the fit on all rows failed: ${message}; ${kept}`, details }), { cause: error })
}

/** In `tutti run`, `--set` names an option of the system, so users try that here too. */
function withSetHint(error: unknown, { set = [] }: FitFlags): unknown {
  if (!(error instanceof ConfigError && set.some(([name]) => name === error.details['option']))) return error
  return reworded(error, error.message.replace('(leave it out)', '(leave it out, or use --system-set for an option of the system)'))
}
