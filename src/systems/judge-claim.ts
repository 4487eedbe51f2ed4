/** Turns the numbers of a claim into its headline and its verdict. */
import { ConfigError } from '../base/errors.ts'
import { formatShort } from '../base/text/format.ts'
import type { Finding } from './claim.ts'

/** A number that a claim measures for each seed. Without a bound, it is only shown. */
export interface Figure {
  /** A part of the headline, in which `#` stands for the number: `# times as fast as bsp`. */
  readonly says: string
  /** The value without an effect, such as 1 for a speed-up. At least four fifths of the seeds must be above it. */
  readonly above?: number
  readonly below?: number
  /** A bound of the median: the figure of the paper, or a tolerance. If only `above` holds, the effect is smaller than the paper's. */
  readonly atLeast?: number
  readonly atMost?: number
}

/** From the worst to the best. */
const verdicts = ['not reproduced', 'undecided', 'same direction but smaller', 'reproduced'] as const

type Judged = Required<Pick<Finding, 'verdict' | 'isUndecided' | 'measured' | 'expected' | 'values'>>

/** The worst figure decides the verdict. @param observed - The figures of each seed */
export function judge(figures: Readonly<Record<string, Figure>>, observed: readonly Readonly<Record<string, number>>[]): Judged {
  const all = Object.entries(figures).map(([name, figure]) => {
    const values = observed.map((each) => each?.[name])
    if (!values.every((value) => typeof value === 'number'))
      throw new ConfigError(`claims: the figure ${name} is missing — expected observe to return a number for it`)
    return { name, figure, values }
  })
  const found = all.map(({ figure, values }) => verdictOf(figure, values))
  const worst = verdicts.find((verdict) => found.includes(verdict)) ?? 'not reproduced'
  return {
    // Programs rely on the three values of `verdict`.
    verdict: worst === 'undecided' ? 'not reproduced' : worst,
    isUndecided: worst === 'undecided',
    measured: all.map(({ figure, values }) => figure.says.replace('#', withRange(values))).join('; '),
    expected: all.flatMap(({ figure }) => boundsOf(figure, observed.length)).join('; '),
    values: Object.fromEntries(all.map(({ name, values }) => [name, values])),
  }
}

const mostOf = (seeds: number): number => Math.ceil((4 * seeds) / 5)

function verdictOf({ above, below, atLeast, atMost }: Figure, values: readonly number[]): (typeof verdicts)[number] {
  const showsEffect = (value: number): boolean => (above === undefined || value > above) && (below === undefined || value < below)
  const middle = middleOf(values)
  if (values.filter(showsEffect).length < mostOf(values.length)) return showsEffect(middle) ? 'undecided' : 'not reproduced'
  if ((atLeast === undefined || middle >= atLeast) && (atMost === undefined || middle <= atMost)) return 'reproduced'
  return (above ?? below) === undefined || Number.isNaN(middle) ? 'not reproduced' : 'same direction but smaller'
}

/** The median. A run that misses its target counts as infinite, and a seed without a number leaves no median. */
function middleOf(values: readonly number[]): number {
  if (values.some(Number.isNaN)) return Number.NaN
  const sorted = Float64Array.from(values).sort()
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2
}

const shown = (value: number): string => (Number.isFinite(value) ? formatShort(value) : String(value).replace('Infinity', '∞'))

function withRange(values: readonly number[]): string {
  const [low, high] = [shown(Math.min(...values)), shown(Math.max(...values))]
  return low === high ? low : `${shown(middleOf(values))} (${low} to ${high})`
}

function boundsOf({ says, above, below, atLeast, atMost }: Figure, seeds: number): string[] {
  const inMost = seeds === 1 ? '' : `, with ${mostOf(seeds)} of ${seeds} seeds`
  const bound = (words: string, value: number | undefined, end = '') =>
    value === undefined ? [] : [says.replace('#', `${words} ${formatShort(value, 4)}`) + end]
  return [
    ...bound('more than', above, inMost),
    ...bound('less than', below, inMost),
    ...bound('at least', atLeast),
    ...bound('at most', atMost),
  ]
}
