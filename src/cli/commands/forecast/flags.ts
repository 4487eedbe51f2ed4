/** The flags for time series. The work is in other modules, so that `--help` is fast. */
import type { Command } from 'commander'
import { pathOption } from '../../files/declared-paths.ts'
import { argument, numberIn, parseCells, parseCount, parseOneOf } from '../../terminal/parse.ts'

/** The flags of `tutti fit` that ask for a forecast. `autofit` has options of the same names. */
export const seriesFlags = ['time', 'horizon', 'by', 'step', 'duplicates', 'gaps', 'known', 'holidays', 'min', 'max'] as const

const columnList = (text: string, earlier: string[] = []): string[] => [...earlier, ...parseCells(text)]

/** Adds the flags of `tutti fit`. */
export function addSeriesFlags(command: Command): Command {
  return command
    .optionsGroup('Forecast:')
    .option(
      '--time <column>',
      'forecast the target along this column of dates or numbers, or along year,month,day; --metric is then mase, mae or rmse',
    )
    .option('--horizon <steps>', 'number of steps to forecast, such as 14 for two weeks of daily rows', argument(parseCount))
    .option('--by <a,b>', 'columns that tell several series apart, such as shop', columnList)
    .option('--known <a,b>', 'columns whose future values you know, such as price; tutti predict then needs them', columnList)
    .option('--holidays <place>', 'learn the public holidays of a country or a state, such as DE or US-CA')
    .option('--step <length>', "length of a step, such as hour, day, week, month or '15 minutes' (default: detected)")
    .option(
      '--duplicates <mean|sum>',
      'how rows of the same step and series are combined; needed if many have different values',
      argument(parseOneOf(['mean', 'sum'])),
    )
    .option(
      '--gaps <unknown|zero>',
      'value of a step without a row (default: zero with --duplicates sum, otherwise unknown)',
      argument(parseOneOf(['unknown', 'zero'])),
    )
    .option('--min <value>', 'lowest possible value (default: 0 for a series without negative values)', numberIn({}))
    .option('--max <value>', 'highest possible value, such as 100 for a share in percent', numberIn({}))
}

/** Adds the flags of `tutti predict` and `tutti serve`. */
export function addForecastFlags(command: Command, writesFiles = true): Command {
  const level = numberIn({ min: 0.5, max: 0.99 })
  command
    .option('--horizon <steps>', 'for a forecast: number of steps (default: that of the fit)', argument(parseCount))
    .option('--level <share>', 'for a forecast: share of the true values within the intervals (default: 0.8)', level)
  return writesFiles ? command.addOption(pathOption('report', '--chart <file>', 'for a forecast: draw it in this .svg file')) : command
}
