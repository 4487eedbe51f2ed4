import { existsSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Restart } from '../../engine/records/record.ts'
import { CheckpointError, errorToJSON, TuttiError } from '../../base/errors.ts'
import { replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fingerprintOf, hasFingerprint } from '../../data/fingerprint.ts'
import { namesInFile } from '../../data/preprocessing/table.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import { readConfig, RunFolder } from '../../engine/records/run-folder.ts'
import { withoutLogin } from '../../fabric/broker/broker-url.ts'
import { readingAdvice } from '../../run/launch/same-rows.ts'
import { notesOf, type RunEvent } from '../../run/options/events.ts'
import type { SpreadOptions } from '../../run/options/spec.ts'
import type { SearchPlan } from '../../estimators/automl/search-models.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import { confusionChart } from '../../estimators/trust/report/classes.ts'
import { importanceChart } from '../../estimators/trust/report/findings.ts'
import { reportPage } from '../../estimators/trust/report/page.ts'
import { recordedScore } from '../../estimators/trust/held-out-scores.ts'
import { splitText } from '../../estimators/model-selection/split-rule.ts'
import { describeRows } from './describe-rows.ts'
import { type FitState, fitStateFile, hasCheckpoint, readFitState, rulesOfFit } from './fit-state.ts'
import { FittedFile } from './fitted-file.ts'
import type { CompleteModel, Fitted, WorkflowListener, WorkflowOptions } from './workflow.ts'
import type { StageTime } from '../../base/stage-clock.ts'
import { leaderboardFormat } from '../../stored/fit-results.ts'
import { headOf } from '../../stored/format.ts'
import { withTimes } from '../../estimators/trust/report/times.ts'
import { recordedOrder } from '../../estimators/trust/order-scores.ts'
import type { RowRules } from '../../data/row-rules.ts'
import { fitFormat } from '../../stored/fit.ts'
import { openRows, promisesPrivacy } from '../../run/prepare/open-rows.ts'

/** The files of a finished workflow. A path is undefined if its file could not be written. */
export interface FitFiles {
  readonly model: FittedFile
  /** Only a search writes these two. */
  onnx?: string | undefined
  leaderboard?: string | undefined
  report?: string | undefined
  readonly pictures: string[]
}

type RecordOptions = Pick<SpreadOptions, 'out' | 'resume' | 'overwrite'>

const modelFile = 'model.safetensors'
const refitFolder = 'refit-checkpoint'

/** Writes the run folder of a workflow. A file that cannot be written is only noted, because the scores and the model must not be lost. */
export class FitFolder {
  /** The options for the run whose record the folder gets. */
  readonly record: RecordOptions
  readonly file: FittedFile
  readonly rowRules: RowRules
  readonly #dir: string
  readonly #table: Dataset
  readonly #options: WorkflowOptions
  readonly #listener: WorkflowListener
  readonly #files: FitFiles
  /** The id of the record that was in the folder at the start. */
  readonly #earlierId: string | undefined
  /** Whether the files in the folder belong to this workflow. */
  readonly #isOwn: boolean
  readonly #restarts: Restart[] = []
  #hasBegun = false
  #page: string | undefined
  #plan: SearchPlan | undefined

  constructor(dir: string, table: Dataset, options: WorkflowOptions, listener: WorkflowListener) {
    const { resume, overwrite = false } = options
    this.#dir = dir
    this.#table = table
    this.#options = options
    this.#listener = listener
    this.#earlierId = readConfig(dir)?.id
    this.file = new FittedFile(join(dir, modelFile))
    this.#files = { model: this.file, pictures: [] }
    const has = (name: string): boolean => resume !== undefined && existsSync(join(resume, name))
    const isStopped = has(fitStateFile)
    // A search may resume from its checkpoint alone, even if a script has saved a model beside it.
    const hasFinished = !isStopped && has(modelFile) && (options.estimator !== undefined || !hasCheckpoint(resume!))
    if (hasFinished)
      listener.onNote(`resume: the fit in ${resume} has finished, so a new one starts (load its model instead, to save time)`)
    this.#isOwn = resume !== undefined && !hasFinished && resolve(resume) === resolve(dir)
    this.rowRules = rulesOfFit(hasFinished ? undefined : resume)
    const startsAgain = resume === undefined || hasFinished || (isStopped && !hasCheckpoint(resume))
    this.record = startsAgain ? { out: dir, overwrite: overwrite || this.#isOwn } : { out: dir, overwrite, resume }
  }

  /** Passes an event of the workers on to the option `onEvent`. The first one shows that the run has accepted its options. */
  passOn(event: RunEvent): void {
    if (event.type === 'preflight' && !this.#hasBegun) this.begin()
    if (event.type === 'restarted') this.#restarts.push(event)
    if (this.#options.onEvent) this.#options.onEvent(event)
    else for (const note of notesOf(event)) this.#listener.onNote(note)
  }

  /**
   * The model of one estimator that an earlier part of the workflow has saved.
   * @throws {CheckpointError} if it has other rows or options; {@link ConfigError} if the folder cannot be written
   */
  earlierFit(): { readonly path: string; readonly seconds: number } | undefined {
    // Some estimators write no record. The folder is created now, so that an unusable path fails before the fit.
    new RunFolder(this.#dir)
    const { fitted, script } = (this.#isOwn && readFitState(this.#dir)) || {}
    if (!fitted) return undefined
    const changed = !hasFingerprint(this.#table, fitted.rows) ? 'rows' : script && script !== this.#script() ? 'options' : undefined
    if (changed === undefined) return { path: this.file.path, seconds: fitted.seconds }
    const what = changed === 'rows' ? 'the data has' : 'the options have'
    const advice = changed === 'rows' ? readingAdvice(this.rowRules) : ''
    throw new CheckpointError(
      `resume: ${what} changed since ${this.#dir} was written — expected the same ${changed}, got others (start a new fit${advice})`,
    )
  }

  /** The plan of the search that is resumed, or else a new one. A checkpoint without a plan has the empty one. */
  searchPlan(create: () => SearchPlan): SearchPlan {
    const { resume } = this.record
    this.#plan = resume !== undefined && hasCheckpoint(resume) ? (readFitState(resume)?.plan ?? {}) : create()
    return this.#plan
  }

  /** Saves the model of one estimator, so that a resumed workflow does not fit it again. */
  saveFit(model: CompleteModel, seconds: number): void {
    if (!this.#hasBegun) this.begin()
    this.file.save(model)
    if (this.file.path === join(this.#dir, modelFile)) new RunFolder(this.#dir).removeReplaced([modelFile])
    this.#saveState({ seconds, rows: fingerprintOf(this.#table) })
  }

  /** The options for a second fit that writes checkpoints, and resumes from them. */
  refitRecord(): RecordOptions {
    const out = join(this.#dir, refitFolder)
    return hasCheckpoint(out) ? { out, resume: out } : { out, overwrite: true }
  }

  saveLeaderboard(facts: object): void {
    this.#files.leaderboard = this.#write(
      'leaderboard.json',
      `${JSON.stringify({ ...headOf(leaderboardFormat), ...facts }, undefined, 2)}\n`,
    )
  }

  /** Writes the pictures and the report of the model that was scored. */
  async describe(fit: Omit<Fitted, 'model' | 'complete' | 'modelRows' | 'files' | 'stages'>): Promise<void> {
    const nameOf = namesInFile(fit.parts.all)
    const importances = fit.importances.map(({ column, importance }) => ({ column: nameOf(column), importance }))
    const pictures = [
      fit.scores?.task === 'classes' && this.#write('confusion.svg', confusionChart(fit.scores)),
      importances.length > 0 && this.#write('importance.svg', importanceChart(importances)),
    ]
    this.#files.pictures.push(...pictures.filter((path) => typeof path === 'string'))
    try {
      this.#page = reportPage({ ...fit, model: fit.scored, importances, restarts: this.#restarts })
      this.#files.report = this.#write('report.html', this.#page)
    } catch (error) {
      this.#listener.onNote(`no report was written: ${errorToJSON(error).message}`)
    }
  }

  /** Writes the files of the final model. Unless the second fit has failed, it removes those that are only needed to resume. */
  finish({ model, scored, modelRows, parts, encoder, search, scores, order, failure }: Omit<Fitted, 'files' | 'stages'>): FitFiles {
    // The rest of the record describes the fit that was scored.
    this.#tryTo(() => new RunFolder(this.#dir).addOptions({ modelRows, ...(encoder && { encoder }), ...this.#command() }))
    const score = order ? recordedOrder(order) : scores && recordedScore(scores)
    if (score) this.#tryTo(() => new RunFolder(this.#dir).addScore(score))
    // Users never see the rows of a model of links, and its classifier is useless without the graph.
    if (this.#options.task !== 'links') {
      describeRows(
        this.#dir,
        promisesPrivacy(this.#options) ? openRows(parts.test) : model === scored ? parts.train : parts.all,
        model,
        (text) => this.#listener.onNote(text),
        { weight: parts.weights?.column, split: splitText(parts.rule), isPrivate: promisesPrivacy(this.#options) },
      )
      if (search) this.#files.onnx = this.#saveOnnx(model)
    }
    // The checkpoint of a search holds the predictions of every trial.
    if (failure === undefined) for (const name of [fitStateFile, refitFolder, ...(search ? ['checkpoint'] : [])]) this.#remove(name)
    return this.#files
  }

  /** Adds the times of the finished workflow to the record and the report. */
  saveTimes(stages: readonly StageTime[]): void {
    this.#tryTo(() => new RunFolder(this.#dir).addStages(stages))
    if (this.#page && this.#files.report) this.#write('report.html', withTimes(this.#page, stages))
  }

  /** Ends a workflow that makes its own report, after its model is saved. @param texts - The content of each other file */
  finishWith(page: string, texts: Readonly<Record<string, string>>): void {
    if (!this.file.error) new RunFolder(this.#dir).removeReplaced([modelFile])
    for (const [name, text] of Object.entries(texts)) this.#write(name, text)
    this.#page = page
    this.#files.report = this.#write('report.html', page)
    this.#tryTo(() => new RunFolder(this.#dir).addOptions({ modelRows: this.#table.rows, ...this.#command() }))
    for (const name of [fitStateFile, 'checkpoint']) this.#remove(name)
  }

  /** Makes sure that no earlier result is overwritten, and marks the folder as unfinished. */
  begin(): void {
    this.#hasBegun = true
    const { overwrite } = this.record
    const folder = new RunFolder(this.#dir)
    // A run clears its folder itself, but some estimators write no record.
    if (!this.#isOwn && readConfig(this.#dir)?.id === this.#earlierId) {
      using _ = lockFolder(this.#dir)
      folder.clear(overwrite ? 'remove' : 'keep')
    }
    if (!this.#isOwn && !overwrite) folder.keepModels()
    const fitted = this.#isOwn ? readFitState(this.#dir)?.fitted : undefined
    if (!fitted) this.#remove(refitFolder)
    this.#saveState(fitted)
  }

  /** A full disk is not reported here, because saving the model reports it. */
  #saveState(fitted: FitState['fitted']): void {
    const { flags } = this.#options
    const state: FitState = { ...(flags ? { flags } : { script: this.#script() }), rowRules: this.rowRules, plan: this.#plan, fitted }
    const text = `${JSON.stringify({ ...headOf(fitFormat), ...state }, undefined, 2)}\n`
    writeFailure(() => replaceFile(join(this.#dir, fitStateFile), new TextEncoder().encode(text)))
  }

  /** `tutti runs` compares these flags, and `tutti explain --by worker` repeats the fit. Those of the launcher may contain secrets. */
  #command(): object | undefined {
    const safe = (name: string, value: unknown) =>
      name === 'mpirunArg' ? undefined : typeof value === 'string' ? withoutLogin(value) : value
    const { flags } = this.#options
    return flags && { fit: { flags: JSON.parse(JSON.stringify(flags, safe)) as object, fingerprint: fingerprintOf(this.#table) } }
  }

  /** The options that decide which model is fitted. */
  #script(): string {
    const { estimator, set, split, test, seed, embed, embedColumns, weight, task, within, threshold } = this.#options
    return JSON.stringify({ estimator, set, split, test, seed, embed, embedColumns, weight, task, within, threshold })
  }

  #saveOnnx(model: Pipeline): string | undefined {
    const path = join(this.#dir, 'model.onnx')
    try {
      model.save(path)
      return path
    } catch (error) {
      if (!(error instanceof TuttiError)) throw error
      this.#listener.onNote(`${path} was not written: ${error.message}`)
      return undefined
    }
  }

  /** @returns the path, if the file was written */
  #write(name: string, text: string): string | undefined {
    const path = join(this.#dir, name)
    return this.#tryTo(() => replaceFile(path, new TextEncoder().encode(text))) ? path : undefined
  }

  #tryTo(write: () => void): boolean {
    const error = writeFailure(write)
    if (error) this.#listener.onNote(error.message)
    return !error
  }

  #remove(name: string): void {
    rmSync(join(this.#dir, name), { recursive: true, force: true })
  }
}
