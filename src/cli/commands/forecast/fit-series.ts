import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { ConfigError } from '../../../base/errors.ts'
import { oneOf, requireKind } from '../../../base/option-checks.ts'
import { present } from '../../../base/present.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted, formatNumber } from '../../../base/text/format.ts'
import { stepText } from '../../../data/series/timeline.ts'
import type { Ranked } from '../../../estimators/forecast/choose.ts'
import { type ForecastOptions, fitForecast, notForForecasts } from '../../../estimators/forecast/fit-forecast.ts'
import { metrics, whyNotFirst } from '../../../estimators/forecast/scores.ts'
import { estimatorClasses } from '../../../estimators/workflow/choose-estimator.ts'
import { noteAssumptions, readUserFile } from '../../files/load-data.ts'
import { type RunSettings, settingsOf, spreadOf } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { lateProgress } from '../../terminal/progress.ts'
import { formatTable } from '../../terminal/table.ts'
import { type FitFlags, shared } from '../fit/fit-flags.ts'
import { chooseFolder } from '../fit/run-fit.ts'
import { refuseTyped } from './refuse-typed.ts'
import { noteChange } from '../run/run-display.ts'
import type { RunEvent } from '../../../run/options/events.ts'

/** Runs `tutti fit --time`. */
export async function fitSeries(command: Command, { output, interrupts }: CommandContext): Promise<void> {
  const flags = command.opts<FitFlags & Pick<ForecastOptions, 'time' | 'horizon' | 'by' | 'duplicates' | 'metric'>>()
  const { time, horizon, by, duplicates, metric, minutes, trials, ensemble, save, force: overwrite = false } = flags
  const missing = ['data', 'time', 'horizon'].find((name) => flags[name] === undefined)
  if (missing) throw new ConfigError(`fit: a forecast needs --${missing} — expected flags such as --data sales.csv --time day --horizon 14`)
  refuseTyped(command, (name) => [...notForForecasts, 'systemSet'].includes(name) || (name === 'task' && flags[name] !== 'values'))
  if (metric !== undefined) requireKind('fit', '--metric', oneOf(...metrics), metric)
  if (/\.onnx$/i.test(save ?? '')) throw new ConfigError('--save: a forecaster cannot be written as ONNX — expected a .safetensors file')
  const estimators = flags.estimator?.split(',').map((each) => each.trim())
  for (const id of estimators ?? []) estimatorClasses(id)
  const out = chooseFolder(flags, 'forecast', output)
  const files = { model: join(out, 'model.safetensors'), chart: join(out, 'forecast.svg'), report: join(out, 'report.html') }
  if (!overwrite && existsSync(files.model))
    throw new ConfigError(`fit: ${out} contains a model — expected a new folder (choose another --out, or overwrite it with --force)`)
  const settings = settingsOf(flags, shared) as RunSettings
  const table = await readUserFile(flags.data, { dtype: 'float64', ...settings, task: 'values' }, output)
  await noteAssumptions(table, 'values', output)

  using stop = interrupts().listen()
  using progress = lateProgress(output, { title: 'forecast', unit: 'fits' })
  let fits = 0
  const onEvent = (event: RunEvent): void => noteChange(event, output.json ? output : progress)
  const how = { ...spreadOf(settings), ...present({ seed: settings.seed }), out, overwrite, onEvent, signal: stop.signal }
  const set = Object.fromEntries(flags.set ?? [])
  const options = { time, horizon, by, duplicates, metric, minutes, trials, ensemble, estimators, set, ...how }
  const { model, ...facts } = await fitForecast(table, options, (name) => progress.update(++fits, name, Number.POSITIVE_INFINITY))
  progress.close()
  if (save !== undefined) model.save(save)
  for (const note of facts.notes) output.note(shownText(note))
  const [{ target, seasons }, step] = [model.setup, stepText(model.setup.timeline)]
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
    ...Object.entries({ ...files, ...present({ saved: save }), next: `tutti predict ${out}` }).map(
      ([name, text]) => name.padEnd(10) + text,
    ),
  ]
  output.result({ task: 'forecast', target, time, by, horizon, step, seasons, ...facts, ...files }, () => lines.join('\n'))
}
