import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { ConfigError } from '../../../base/errors.ts'
import { requireKind } from '../../../base/option-checks.ts'
import { present } from '../../../base/present.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted, formatNumber } from '../../../base/text/format.ts'
import { stepText } from '../../../data/series/timeline.ts'
import { type ForecastResult, fitForecast } from '../../../workflows/forecast/fit-forecast.ts'
import { type ForecastOptions, forecastChecks, notForForecasts } from '../../../workflows/forecast/forecast-options.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { pick } from '../../../engine/records/pick.ts'
import { fitStateFile } from '../../../workflows/fit/fit-state.ts'
import { FittedFile } from '../../../workflows/fit/fitted-file.ts'
import { withTableFlags, withTableFlagsIn } from '../../../workflows/read/table-flags.ts'
import type { Output } from '../../terminal/output.ts'
import { seriesFlags } from './flags.ts'
import { metrics, type Ranked, whyNotFirst } from '../../../estimators/forecast/scores.ts'
import { estimatorClasses } from '../../../estimators/choose-estimator.ts'
import { type RunSettings, settingsOf, spreadOf } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { lateProgress } from '../../terminal/progress.ts'
import { formatTable } from '../../terminal/table.ts'
import { type FitFlags, portable, shared } from '../fit/fit-flags.ts'
import { chooseFolder, withResumeHint } from '../fit/run-fit.ts'
import { refuseTyped } from './refuse-typed.ts'
import { noteChange } from '../run/run-display.ts'
import type { RunEvent } from '../../../run/options/events.ts'
import { stagesText } from '../../../base/stage-clock.ts'
import { showStages } from '../../terminal/show-stages.ts'
import { checkHostsOf } from '../../../run/launch/check-hosts-of.ts'
import { readSeries } from '../../../workflows/forecast/read-series.ts'

/** Runs `tutti fit --time`. */
export async function fitSeries(flags: FitFlags, command: Command, context: CommandContext): Promise<void> {
  const { output, interrupts } = context
  refuseTyped(command, (name) => [...notForForecasts, 'systemSet', 'zones'].includes(name) || (name === 'task' && flags[name] !== 'values'))
  const { resume, save, force: overwrite = false } = flags
  const settings = settingsOf(flags, shared) as RunSettings
  const options = optionsOf(flags, settings)
  const dir = chooseFolder(flags, 'forecast', output)
  if (!overwrite && resume === undefined && existsSync(join(dir, 'model.safetensors')))
    throw new ConfigError(`fit: ${dir} contains a model — expected a new folder (choose another --out, or overwrite it with --force)`)
  await checkHostsOf(spreadOf(settings))
  using clock = showStages(context)
  clock.enter('read')
  const table = await seriesOf(flags, settings, output)

  using stop = interrupts().listen()
  using progress = lateProgress(output, { title: 'forecast', unit: 'fits' })
  let fits = 0
  const screen = output.json ? output : progress
  const how = {
    ...(resume === undefined ? { out: dir, overwrite } : { resume }),
    flags: portable(flags),
    onEvent: (event: RunEvent) => {
      output.watcher?.onEvent?.(event)
      noteChange(event, screen)
    },
    signal: stop.signal,
  }
  const listener = { clock, onFit: (name: string) => progress.update(++fits, name, Infinity), onNote: (text: string) => screen.note(text) }
  const { result, file } = await fitForecast(table, { ...options, ...how }, listener).catch((error: unknown) => {
    throw withResumeHint(withTableFlagsIn(error), dir, existsSync(join(dir, fitStateFile)))
  })
  progress.close()
  const copy = save === undefined ? undefined : new FittedFile(save)
  copy?.save(result.model)
  const mayHavePlans = table.assumed?.some(({ kind }) => kind === 'unlabelled') && existsSync(flags.data)
  const plans = mayHavePlans ? flags.data : 'FUTURE-VALUES.csv'
  printResult({ ...result, notes: result.notes.map(withTableFlags) }, { dir, path: file!.path, saved: copy?.path, plans }, output)
  FittedFile.requireSaved(copy ? [file!, copy] : [file!])
}

function optionsOf(flags: FitFlags, settings: RunSettings): ForecastOptions {
  const missing = ['time', 'horizon'].find((name) => flags[name] === undefined)
  if (missing) throw new ConfigError(`fit: a forecast needs --${missing} — expected flags such as --data sales.csv --time day --horizon 14`)
  for (const name of ['metric', 'step'] as const) if (name in flags) requireKind('fit', `--${name}`, forecastChecks[name], flags[name])
  if (/\.onnx$/i.test(flags.save ?? ''))
    throw new ConfigError('--save: a forecaster cannot be written as ONNX — expected a .safetensors file')
  const estimators = flags.estimator?.split(',').map((each) => each.trim())
  for (const id of estimators ?? []) estimatorClasses(id)
  const own = pick(flags, ...seriesFlags, 'metric', 'minutes', 'trials', 'ensemble') as ForecastOptions
  return { ...own, estimators, set: Object.fromEntries(flags.set ?? []), ...spreadOf(settings), ...present({ seed: settings.seed }) }
}

export function seriesOf(flags: FitFlags, settings: RunSettings, output: Output): Promise<Dataset> {
  return readSeries(flags.data, settings, { ...optionsOf(flags, settings), ...present({ resume: flags.resume }) }, output)
}

type Paths = Readonly<{ dir: string; path: string; saved: string | undefined; plans: string }>

function printResult({ model, ...facts }: ForecastResult, { dir, path, saved, plans }: Paths, output: Output): void {
  for (const note of facts.notes) output.note(shownText(note))
  const { target, time, by, horizon, seasons, timeline, known } = model.setup
  const step = stepText(timeline)
  const files = { model: path, chart: join(dir, 'forecast.svg'), report: join(dir, 'report.html') }
  const board = formatTable(facts.leaderboard, [
    { title: 'model', value: ({ name, isChosen }) => `${isChosen ? '*' : ' '} ${name}` },
    ...metrics.map((name) => ({ title: name.toUpperCase(), value: (row: Ranked) => formatNumber(row[name], 4), align: 'right' as const })),
  ])
  const lines = [
    `Forecasts of ${shownText(target)} for ${counted(horizon, 'step')} (one step: ${step}), compared on rolling windows:\n\n${board}\n`,
    `* is the chosen model. A lower ${facts.metric.toUpperCase()} is better. Later windows, which did not choose it, give the verdict.`,
    ...(facts.leaderboard[0]!.isChosen ? [] : [whyNotFirst]),
    ...facts.skipped.map(({ name, reason }) => `${name} is not listed: ${reason}`),
    `\n${facts.verdict.headline}\n${facts.verdict.text.replaceAll('. ', '.\n')}\n`,
    `time      ${stagesText(facts.stages)}`,
    ...Object.entries({
      ...files,
      contains: model.keeps,
      ...present({ saved }),
      next: `tutti predict ${dir}${known ? ` ${plans}` : ''}`,
    }).map(([name, text]) => name.padEnd(10) + text),
  ]
  output.result({ task: 'forecast', target, time, ...(by.length > 0 && { by }), horizon, step, seasons, ...facts, ...files }, () =>
    lines.join('\n'),
  )
}
