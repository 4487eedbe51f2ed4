/** The flags for time series. The work is in other modules, so that `--help` is fast. */
import type { Command } from 'commander'
import { pathOption } from '../../files/declared-paths.ts'
import { argument, numberIn, parseCells, parseCount, parseOneOf } from '../../terminal/parse.ts'

/** Adds the flags of `tutti fit`. */
export function addSeriesFlags(command: Command): Command {
  return command
    .optionsGroup('Forecast:')
    .option('--time <column>', 'forecast the target along this column of dates or numbers; --metric is then mase, mae or rmse')
    .option('--horizon <steps>', 'number of steps to forecast, such as 14 for two weeks of daily rows', argument(parseCount))
    .option('--by <a,b>', 'columns that tell several series apart, such as shop', (text, earlier: string[] = []) => [
      ...earlier,
      ...parseCells(text),
    ])
    .option(
      '--duplicates <mean|sum>',
      'how rows of the same time and series are combined (default: mean)',
      argument(parseOneOf(['mean', 'sum'])),
    )
}

/** Adds the flags of `tutti predict` and `tutti serve`. */
export function addForecastFlags(command: Command, writesFiles = true): Command {
  const level = numberIn({ min: 0.5, max: 0.99 })
  command
    .option('--horizon <steps>', 'for a forecast: number of steps (default: that of the fit)', argument(parseCount))
    .option('--level <share>', 'for a forecast: share of the true values within the intervals (default: 0.8)', level)
  return writesFiles ? command.addOption(pathOption('report', '--chart <file>', 'for a forecast: draw it in this .svg file')) : command
}
