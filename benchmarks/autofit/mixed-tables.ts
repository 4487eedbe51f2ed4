/** Public tables with dates, text or many categories. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** A file below a folder of `TUTTI_DATA`, and where to get it. */
export interface Source {
  readonly file: string
  readonly origin: string
}

export interface MixedTable extends Source {
  readonly target: string
  readonly task: 'classes' | 'values'
  /** Columns that give the target away. */
  readonly ignore?: readonly string[]
  /** Whether the last fifth of the rows is held out, instead of every fifth row. */
  readonly holdsOutLast?: true
}

const inFolder =
  (folder: string, owner: string) =>
  (path: string): Source => ({ file: `${folder}/${path}`, origin: `${path} of ${owner}` })
const pycaret = inFolder('pycaret-datasets', 'the GitHub repository pycaret/datasets')
export const dat8 = inFolder('DAT8', 'the GitHub repository justmarkham/DAT8')
export const fiveThirtyEight = inFolder('fivethirtyeight-data', 'the GitHub repository fivethirtyeight/data')
export const vega = inFolder('vega-datasets', 'the npm package vega-datasets')
const gzipped = (name: string, path: string, repository: string): Source => ({
  file: `real-tables/${name}.csv.gz`,
  origin: `the table in ${path} of the GitHub repository ${repository}, compressed with gzip`,
})

const classes = (source: Source, target: string, ...ignore: string[]): MixedTable => ({ ...source, target, ignore, task: 'classes' })
const values = (source: Source, target: string, ...ignore: string[]): MixedTable => ({ ...source, target, ignore, task: 'values' })

const bikes = values(gzipped('bike-hourly', 'data/bikeshare.csv', 'justmarkham/DAT8'), 'count', 'casual', 'registered')

export const mixedTables = new Map<string, MixedTable>([
  ['bikes', bikes],
  ['bikes-later', { ...bikes, holdsOutLast: true }],
  ['midwest', classes(gzipped('midwest-survey', 'midwest_survey.zip', 'skrub-data/skrub-data-files'), 'Census_Region')],
  ['churn', classes(gzipped('telco-churn', 'data/Telco-Customer-Churn.csv', 'IBM/telco-customer-churn-on-icp4d'), 'Churn')],
  ['penguins', classes(gzipped('penguins-raw', 'inst/extdata/penguins_raw.csv', 'allisonhorst/palmerpenguins'), 'Sex')],
  ['app-reviews', classes(pycaret('data/common/amazon.csv'), 'Positive')],
  ['spam', classes(pycaret('data/common/spam.csv'), 'label')],
  ['posts', classes(pycaret('data/common/facebook.csv'), 'status_type')],
  ['titanic', classes(dat8('data/titanic.csv'), 'Survived')],
  ['comics', classes(fiveThirtyEight('comic-characters/dc-wikia-data.csv'), 'ALIGN')],
  ['guests', classes(fiveThirtyEight('daily-show-guests/daily_show_guests.csv'), 'Group')],
  ['donations', classes(fiveThirtyEight('sports-political-donations/sports-political-donations.csv'), 'Party')],
  ['movies', values(vega('data/movies.json'), 'IMDB Rating')],
  ['bird-strikes', values(vega('data/birdstrikes.csv'), 'Speed IAS in knots')],
  ['flights', values(vega('data/flights-10k.json'), 'delay')],
])

/** The path of a file in the first folder of `TUTTI_DATA` that has it. */
export function findData(file: string): string | undefined {
  return (process.env['TUTTI_DATA']?.split(delimiter) ?? []).map((root) => join(root, file)).find(existsSync)
}
