/** The findings that only the sites of a group have, in the words that the terminal and the report share. */
import { formatCount, formatNumber, formatPercent } from '../../base/text/format.ts'
import type { Scores } from './held-out-scores.ts'

/** The accuracy or R² on the scored rows of one site: of the group's model, and of a model of that site's training rows alone. */
export interface SiteScore {
  readonly site: string
  readonly rows: number
  readonly together: number
  readonly alone?: number | undefined
}

export const mainScoreText = (task: Scores['task'], value: number): string =>
  task === 'classes' ? formatPercent(value, 1) : value.toFixed(3)

/** The table of the sites that share their scores. Each line begins with the name of its site. */
export function siteScoreTable(sites: readonly SiteScore[], { task }: Scores): { caption: string; titles: string[]; lines: string[][] } {
  const hasAlone = sites.some(({ alone }) => alone !== undefined)
  const cell = (value?: number): string => (value === undefined ? '–' : mainScoreText(task, value))
  const meaning = hasAlone ? ' "Alone" is the same kind of model, fitted only on the rows of that site.' : ''
  return {
    caption: `This is the ${task === 'classes' ? 'accuracy' : 'R²'} at each site that shares it.${meaning} On few rows, a difference can be chance.`,
    titles: ['Site', 'Rows', 'This model', ...(hasAlone ? ['Alone'] : [])],
    lines: sites.map(({ site, rows, together, alone }) => [site, formatCount(rows), cell(together), ...(hasAlone ? [cell(alone)] : [])]),
  }
}

/** Explains an accuracy that has noise. */
export function noiseText({ noise, persons }: Scores): string {
  const { epsilon, deviation } = noise!
  return [
    `The sites have added noise for differential privacy at epsilon ${epsilon}, with a standard deviation of ${formatNumber(100 * deviation, 2)} points.`,
    'The interval includes it.',
    ...(persons === undefined ? [] : ['Each person has the same weight.']),
    'The scores of single classes are not shown, because they have more noise.',
  ].join(' ')
}
