import { existsSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import type { RunEvent } from '../../../run/options/events.ts'
import { AbortError, CheckpointError, ConfigError, errorFromJSON, errorToJSON, type TuttiError } from '../../../errors.ts'
import type { AnyEstimator } from '../../../estimators/index.ts'
import { requireWritable, writeFailure } from '../../../records/replace-file.ts'
import { RunFolder } from '../../../records/run-folder.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { exitCodeOf, exitCodes } from '../../terminal/failure.ts'
import { continueIn, type FitState, fitStateFile, readFitState, writeFitState } from '../../files/fit-state.ts'
import { FittedFile } from './fitted-file.ts'
import { formatCount, formatSeconds } from '../../terminal/format.ts'
import { flagOf, type Output } from '../../terminal/output.ts'
import { nameOfData } from '../../files/load-data.ts'
import { argument, parseNumber, parseSetting, repeatable } from '../../terminal/parse.ts'
import { showLongWork } from '../../terminal/progress.ts'
import { requireFreeRunFolder } from '../../files/record-folder.ts'
import { RunDisplay } from '../run/run-display.ts'
import { forgetUnbegunRun } from '../../files/run-leftovers.ts'
import { addOptions, readingOptions, type RunSettings, runOptions, settingsOf, spreadOf } from '../../options/run-options.ts'
import { sharedCores } from '../../options/shared-cores.ts'

const examples = `
Examples:
  tutti fit --estimator random-forest --data adult.csv --target income
  tutti fit --estimator gradient-boosting --data prices.parquet --target price --set n-estimators=300
  tutti fit --estimator k-means --data customers.csv --set n-clusters=5
  tutti fit --estimator logistic-regression --data "sales/*.csv.gz" --target sold --memory 2GB
  tutti predict runs/2026-01-31T10-00-00-random-forest-adult new-people.csv

Categories, missing values and scales are preprocessed as the estimator needs. The preprocessing is saved with the model.
The scores come from a model that has not seen the held-out rows. The saved model is then fitted again on all rows, with the same options.`

interface FitFlags extends Readonly<Record<string, unknown>> {
  readonly estimator: string
  readonly data: string
  readonly test: number
  readonly refit: boolean
  readonly set?: readonly (readonly [string, unknown])[]
  readonly resume?: string
  readonly out?: string
  readonly save?: string
  readonly force?: boolean
}

const ofRun = runOptions.filter(({ name, group }) => name === 'seed' || group === 'Workers and fabric:')

/** Options that `tutti run` has, too. */
const shared = [...runOptions.filter(({ name }) => ['target', 'task', 'rows'].includes(name)), ...readingOptions, ...ofRun]

/** `tutti fit` fits an estimator to a table. */
export const addFit: AddCommand = (program, context) => {
  const command = program
    .command('fit')
    .summary('fit an estimator to a table')
    .description('Fits an estimator to a table. Prints its score on held-out rows and the feature importances, and saves the model.')
    .option('--estimator <id>', 'random-forest, logistic-regression, k-means, …; an unknown id lists all')
    .option('--data <file|id>', "your table, such as my.csv or 'parts/*.parquet', or an id from `tutti data`")
    .option('--set <key=value>', 'option of the estimator, such as n-estimators=300; may be repeated', repeatable(parseSetting))
    .option(
      '--test <share>',
      'fraction of the rows to hold out for scoring, unless the dataset has test rows',
      argument((text) => parseNumber(text, { min: 0, max: 0.9 })),
      0.2,
    )
    .option('--no-refit', 'save the model that was scored, instead of fitting it again on all rows')
  addOptions(command, shared)
    .optionsGroup('Record and output:')
    .option('--resume <dir>', 'resume the fit in this folder, with its original options')
    .option('--out <dir>', 'folder for the record and the model (default: runs/TIME-ESTIMATOR-DATA)')
    .option('--save <file>', 'also save the model to this file: .onnx for other programs, or .safetensors')
    .option('--force', 'overwrite the record in --out')
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action((flags: FitFlags) => run(startOf(flags, command), context))
}

/** The flags of a new fit, or the state of the fit to resume. On resuming, only flags for the workers and the output may change. */
function startOf(flags: FitFlags, command: Command): FitState<FitFlags> {
  const { resume } = flags
  if (resume === undefined) {
    const missing = command.options.find((option) => ['estimator', 'data'].includes(option.name()) && flags[option.name()] === undefined)
    if (missing) command.error(`error: required option '${missing.flags}' not specified`, { code: 'commander.missingMandatoryOptionValue' })
    return { flags }
  }
  const state = readFitState<FitFlags>(resume)
  const typed = Object.entries(portable(flags)).filter(([name]) => command.getOptionValueSource(name) === 'cli')
  const free = ['resume', 'save', 'refit', 'json', ...ofRun.map(({ name }) => name).filter((name) => name !== 'seed')]
  const changed = typed.find(([name, value]) => !free.includes(name) && JSON.stringify(value) !== JSON.stringify(state.flags[name]))
  if (changed)
    throw new ConfigError(
      `resume: ${flagOf(changed[0])} differs from the first part — expected the same value (leave it out, or start a new fit)`,
    )
  const { fault: _, ...earlier } = state.flags
  return { ...state, flags: { ...earlier, ...Object.fromEntries(typed) } as FitFlags }
}

/** The flags with absolute paths, so that a fit can be resumed from any folder. */
function portable(flags: FitFlags): FitFlags {
  const { data = '', save } = flags
  const isPath = existsSync(data) || /[*?[{]/.test(data)
  return { ...flags, ...(isPath && { data: resolve(data) }), ...(save !== undefined && { save: resolve(save) }) }
}

async function run({ flags, fitted }: FitState<FitFlags>, { output, interrupts, endWith }: CommandContext): Promise<void> {
  using stop = interrupts()
  const { Pipeline, permutationImportance } = await import('../../../estimators/index.ts')
  const { chooseEstimator, estimatorClasses } = await import('./fit-estimator.ts')
  const { heldOut, isTable, loadForFit } = await import('./fit-data.ts')
  const { namesInFile } = await import('../../files/column-facts.ts')
  const { lazyOf } = await import('../../../data/disk/lazy-tensor.ts')
  const { fingerprintOf } = await import('../../../data/fingerprint.ts')
  const { defaultRunFolder } = await import('../../../run/launch/run-job.ts')
  const settings = settingsOf(flags, shared) as RunSettings
  const id = flags.estimator
  const classes = estimatorClasses(id)
  if (flags.save !== undefined && !/\.(onnx|safetensors)$/i.test(flags.save))
    throw new ConfigError(`--save: unknown format — expected a file that ends in .onnx or .safetensors, got ${flags.save}`)
  if (flags.save !== undefined) requireWritable(flags.save)
  const name = nameOfData(flags.data)
  const dir = flags.resume ?? flags.out ?? defaultRunFolder(`${id}-${name}`, new Date())
  forgetUnbegunRun(dir)
  if (flags.force !== true && flags.resume === undefined) requireFreeRunFolder(dir)
  if (flags.resume !== undefined && !output.json) output.note(`resuming ${dir}: reading the data again`)
  const { workers = 1, fabric } = settings
  const spread = { ...spreadOf(settings), ...(settings.seed !== undefined && { seed: settings.seed }), workers }
  const data = await loadForFit(flags.data, settings, 'nothing' in classes, output, async (sample, factor) => {
    const { estimator, task } = chooseEstimator(id, sample, flags.set, settings.seed)
    const { automaticPreparation } = await import('../../../preprocessing/automatic.ts')
    const prepared = isTable(sample, factor) ? automaticPreparation(sample, estimator.takes).fitTransform(sample) : sample
    await estimator.requireRoom(prepared, flags.refit || task === 'nothing' ? factor : factor * (1 - flags.test), spread)
  })
  const { estimator, task } = chooseEstimator(id, data, flags.set, settings.seed)
  const pipeline = new Pipeline<AnyEstimator>(isTable(data) ? ['auto', estimator] : [estimator])
  // With large data, the command reports its phases, and waits for a checkpoint after Ctrl-C.
  const isLarge = lazyOf(data.features) !== undefined
  if (isLarge && !output.json) output.note(`preparing ${formatCount(data.rows)} rows`)
  const [rows, test] = await heldOut(data, task, flags.test, settings.seed ?? 1)
  if (fitted && fitted.rows !== fingerprintOf(data))
    throw new CheckpointError(
      `resume: the data has changed since ${dir} was written — expected the same rows, got others (start a new fit)`,
    )
  // If the dataset has its own test rows, the model is never fitted on them, so they can score the saved model, too.
  const isSplit = test !== undefined && data.test === undefined
  const title = `${id} ×${workers}`
  using display = new RunDisplay(output, {
    title,
    metricName: 'score',
    simulated: fabric === 'virtual',
    cores: sharedCores(settings),
    ...(isSplit && flags.refit && { growth: data.rows / rows.rows }),
  })
  // Ctrl-C must leave no processes behind.
  const listen = ({ type }: RunEvent) => stop.listen(isLarge && type !== 'preflight' ? 'a checkpoint after this step' : undefined)
  const how = {
    ...spread,
    signal: stop.signal,
    onEvent(event: RunEvent): void {
      listen(event)
      if (event.type === 'preflight') writeFitState(dir, { flags: portable(flags) })
      if (event.type === 'unsaved' && event.what === 'record') endWith(exitCodes.failed)
      display.onEvent(event)
    },
  }
  // Some estimators write no record. The folder is created now, so that an unusable path fails before the fit.
  new RunFolder(dir)
  const refitDir = join(dir, 'refit-checkpoint')
  if (!fitted) rmSync(refitDir, { recursive: true, force: true })
  const file = new FittedFile(join(dir, 'model.safetensors'))
  const started = performance.now()
  const record = flags.resume === undefined ? { out: dir, overwrite: flags.force === true } : continueIn(dir)
  const model = fitted
    ? pipeline.load(file.path)
    : await pipeline.fit(rows, { ...how, ...record }).catch((error: unknown) => {
        throw withResumeHint(error, dir)
      })
  const seconds = fitted?.seconds ?? (performance.now() - started) / 1000
  display.close()
  file.save(model)
  writeFitState(dir, { flags: portable(flags), fitted: { seconds, rows: fingerprintOf(data) } })
  // The scores can be computed again from the saved model, so Ctrl-C may now end the command at once.
  if (!output.json) output.note(`saved ${file.path}, fitted on ${formatCount(rows.rows)} rows; scoring it`)
  await stop.close()
  if (stop.signal.aborted)
    throw new AbortError(`interrupted before the model was scored; ${file.path} is the model, fitted on ${formatCount(rows.rows)} rows`)
  const head = `Scores of ${estimator.constructor.name}, fitted on ${formatCount(rows.rows)} rows of ${data.name} in ${formatSeconds(seconds)}`
  const { draw, importanceText, judge } = await import('./judge-fit.ts')
  const found = await judge(model, test ?? rows, task)
  const importances =
    task === 'nothing' || !isTable(data)
      ? []
      : await showLongWork(output, { title: 'feature importances', unit: 'columns' }, (onProgress) =>
          permutationImportance(model, test ?? rows, { onProgress }),
        )
  const nameOf = namesInFile(data)
  const shown = importances.map(({ column, importance }) => ({ column: nameOf(column), importance }))
  const pictures = draw(dir, found.confusion, shown, output)
  let final = model
  let failure: unknown
  if (isSplit && flags.refit) {
    using again = new RunDisplay(output, {
      title: `${title}, all rows`,
      announcement: `fitting again on all ${formatCount(data.rows)} rows`,
      metricName: 'score',
      simulated: fabric === 'virtual',
    })
    try {
      final = await pipeline.clone().fit(data, {
        ...how,
        ...(isLarge && continueIn(refitDir)),
        onEvent(event) {
          listen(event)
          again.onEvent(event)
        },
      })
      file.save(final)
    } catch (error) {
      // The model that was scored is already saved, so the command still prints its result.
      failure = afterScoring(error, file.path, rows.rows)
      if (isLarge) output.note(`continue with: tutti fit --resume ${dir}`)
    }
  }
  if (failure === undefined) for (const path of [join(dir, fitStateFile), refitDir]) rmSync(path, { recursive: true, force: true })
  const modelRows = final === model ? rows.rows : data.rows
  noteModelRows(dir, modelRows, output)
  const result = {
    estimator: id,
    task,
    rows: rows.rows,
    testRows: test?.rows ?? 0,
    seconds,
    ...found.facts,
    importances,
    model: file.path,
    modelRows,
    pictures,
    dir,
  }
  const judged =
    task === 'nothing' ? '' : `\n\nOn ${test ? `${formatCount(test.rows)} rows that were held out` : 'the rows that it learned from'}:`
  output.result(result, () =>
    [
      `${head}${judged}`,
      found.text,
      importanceText(shown),
      [
        `model     ${file.path}`,
        ...(isSplit
          ? [
              `          ${final === model ? 'the one that was scored' : 'fitted again'}, on ${final === model ? '' : 'all '}${formatCount(modelRows)} rows`,
            ]
          : []),
        ...(pictures.length > 0 ? [`pictures  ${pictures.join(', ')}`] : []),
      ].join('\n'),
    ]
      .filter(Boolean)
      .join('\n\n'),
  )
  // This comes last, because some estimators cannot be saved as ONNX, and the scores should be printed anyway.
  const copy = flags.save === undefined ? undefined : new FittedFile(flags.save)
  if (copy) {
    copy.save(final)
    output.print(`saved     ${copy.path}`)
  }
  FittedFile.requireSaved(copy ? [file, copy] : [file])
  if (failure !== undefined) throw failure
}

/** After an interrupt or a lost worker, adds the command that resumes the fit, if there is a checkpoint. */
function withResumeHint(error: unknown, dir: string): unknown {
  const hint = `continue with: tutti fit --resume ${dir}`
  const { code, message, details } = errorToJSON(error)
  if (continueIn(dir).resume === undefined) return error
  if (exitCodeOf(error) === exitCodes.interrupted) return new AbortError(`interrupted; ${hint}`)
  return code === 'PEER_LOST' ? errorFromJSON({ code, message: `${message}; ${hint}`, details }) : error
}

/** Adds to an error of the second fit that the model of the first fit is saved. */
function afterScoring(error: unknown, path: string, rows: number): TuttiError {
  const kept = `${path} is the model that was scored, fitted on ${formatCount(rows)} rows`
  if (exitCodeOf(error) === exitCodes.interrupted) return new AbortError(`interrupted while fitting all rows; ${kept}`)
  const { code, message, details } = errorToJSON(error)
  return Object.assign(errorFromJSON({ code, message: `the fit on all rows failed: ${message}; ${kept}`, details }), { cause: error })
}

/** Adds the number of rows of the saved model to the record. The rest of the record describes the fit that was scored. */
function noteModelRows(dir: string, modelRows: number, output: Output): void {
  const unwritten = writeFailure(() => new RunFolder(dir).addOptions({ modelRows }))
  if (unwritten) output.note(unwritten.message)
}
