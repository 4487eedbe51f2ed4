/**
 * Numbers and words for people, in the terminal, in errors and in reports. Machine-readable output never uses these functions. A value that
 * is missing or NaN becomes a dash.
 */

type Maybe = number | undefined

const isFiniteNumber = (value: Maybe): value is number => Number.isFinite(value)

function notFinite(value: Maybe): string {
  if (value === Number.POSITIVE_INFINITY) return '∞'
  return value === Number.NEGATIVE_INFINITY ? '-∞' : '–'
}

/** A rounded number with commas, such as `1,200`. It avoids `toLocaleString`, whose first call takes about 20 ms. */
export const grouped = (value: number): string => String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ',')

/** A count of rows, which may be weighted. Whole ones avoid `Intl`, whose first use takes 20 ms. */
export const countText = (count: number): string => (Number.isInteger(count) ? grouped(count) : count.toLocaleString('en'))

/** A measurement with `digits` significant digits: `0.0124`, `26.0`. Larger numbers are whole (`1,520`), and extreme ones get an exponent. */
export function formatNumber(value: Maybe, digits = 3): string {
  if (!isFiniteNumber(value)) return notFinite(value)
  if (value === 0) return '0'
  const size = Math.abs(value)
  if (size < 1e-4 || size >= 1e9) return value.toExponential(digits - 1)
  return size >= 10 ** (digits - 1) ? grouped(value) : value.toPrecision(digits)
}

/** Like {@link formatNumber}, but without trailing zeros, for values that are often exact: `2`, `0.5`. */
export function formatShort(value: Maybe, digits = 3): string {
  return formatNumber(value, digits).replace(/(\.\d*[1-9])0+(?=e|$)|\.0+(?=e|$)/, '$1')
}

/** `60,000`, `1.20 M`: exact up to six digits. */
export function formatCount(count: Maybe): string {
  if (!isFiniteNumber(count)) return notFinite(count)
  if (Math.abs(count) < 1e6) return grouped(count)
  return Math.abs(count) < 1e9 ? `${formatNumber(count / 1e6)} M` : `${formatNumber(count / 1e9)} G`
}

/** The size of a dataset in a title: `60 k`, `1 M`, `527`. */
export function formatRows(rows: number): string {
  if (rows >= 1e6) return `${formatShort(rows / 1e6)} M`
  return rows >= 1e4 || (rows >= 1e3 && rows % 1000 === 0) ? `${formatShort(rows / 1e3)} k` : String(rows)
}

/** `850 µs`, `12.3 ms`, `4.20 s`, `3 min 05 s`, `2 h 10 min`. */
export function formatSeconds(seconds: Maybe): string {
  if (!isFiniteNumber(seconds)) return notFinite(seconds)
  if (seconds < 0) return `-${formatSeconds(-seconds)}`
  if (seconds === 0) return '0 s'
  if (seconds < 1e-6) return `${formatNumber(seconds * 1e9)} ns`
  if (seconds < 1e-3) return `${formatNumber(seconds * 1e6)} µs`
  if (seconds < 1) return `${formatNumber(seconds * 1e3)} ms`
  if (seconds < 100) return `${formatNumber(seconds)} s`
  const whole = Math.round(seconds)
  const two = (value: number): string => String(value).padStart(2, '0')
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${two(whole % 60)} s`
  return `${Math.floor(whole / 3600)} h ${two(Math.floor((whole % 3600) / 60))} min`
}

/** Training time, which is simulated on `virtual`: `3.10 s (simulated)`. */
export function formatTrainTime(seconds: number, isSimulated = false): string {
  return `${formatSeconds(seconds)}${isSimulated ? ' (simulated)' : ''}`
}

export const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const

/** A size in binary units: `512 B`, `1.20 MiB`. */
export function formatBytes(bytes: Maybe): string {
  if (!isFiniteNumber(bytes)) return notFinite(bytes)
  let [value, unit] = [bytes, 0]
  for (; Math.abs(value) >= 1023.5 && unit < byteUnits.length - 1; unit++) value /= 1024
  return `${(unit === 0 ? formatShort(value) : formatNumber(value)).replace(',', '')} ${byteUnits[unit]}`
}

/** A throughput with three significant digits: `12,300 samples/s`, `22.0 M samples/s`. */
export function formatRate(samplesPerSecond: Maybe): string {
  if (!isFiniteNumber(samplesPerSecond)) return notFinite(samplesPerSecond)
  const rounded = Number(samplesPerSecond.toPrecision(3))
  return `${rounded >= 1e6 ? formatCount(rounded) : formatShort(rounded)} samples/s`
}

/** A ratio with two decimals, or with two significant digits if it is below 0.1. */
export function formatRatio(ratio: number): string {
  return ratio !== 0 && Math.abs(ratio) < 0.1 ? formatShort(ratio, 2) : ratio.toFixed(2)
}

/** A ratio in a sentence: `1.84 ×`, `12.3 ×`. */
export function formatFactor(factor: Maybe): string {
  return isFiniteNumber(factor) ? `${factor < 10 ? formatRatio(factor) : formatNumber(factor)} ×` : notFinite(factor)
}

/** A fraction as a percentage with fixed decimals: `98.83 %`. */
export function formatPercent(share: Maybe, decimals = 2): string {
  return isFiniteNumber(share) ? `${(100 * share).toFixed(decimals)} %` : notFinite(share)
}

/** A fraction in a sentence: `18 %`, `1.2 %`, `99.9 %`. It shows 0 % and 100 % only if they are exact. */
export function formatShare(share: Maybe): string {
  if (!isFiniteNumber(share)) return notFinite(share)
  if (share < 0) return `-${formatShare(-share)}`
  const hasDecimal = (share > 0 && share < 0.1) || (share > 0.99 && share < 1)
  return hasDecimal ? formatPercent(Math.min(0.999, Math.max(0.001, share)), 1).replace('.0', '') : formatPercent(share, 0)
}

/** Half the interquartile range, relative to the median: `±4.2 %`, or `±1.3x` from 100 % upwards. */
export function formatSpread(share: number): string {
  return share < 1 ? `±${formatPercent(share, 1)}` : `±${share.toFixed(share < 10 ? 1 : 0)}x`
}

/** Whether a metric is a fraction from 0 to 1 that is shown as a percentage. */
export function isShareMetric(name: string): boolean {
  return /accuracy|^(word|character)ErrorRate$|^(test|validation|train)?(precision|recall|f1|auc|miou|dice|explained)($|[-_])/i.test(name)
}

/** A score: `98.71 %` for accuracy and similar metrics. Others get four digits, because similar models often differ only there. */
export function formatMetric(name: string, score: Maybe): string {
  return isShareMetric(name) ? formatPercent(score) : formatNumber(score, 4)
}

/** The standard deviation of a score, in the unit of {@link formatMetric}. */
export function formatDeviation(name: string, deviation: number): string {
  return isShareMetric(name) ? formatPercent(deviation) : formatShort(deviation, 2)
}

const ownTitles = new Map([
  ['meanIou', 'mean IoU'],
  ['meanAp50', 'mean AP (IoU 0.5)'],
  ['meanAp', 'mean AP (IoU 0.5 to 0.95)'],
])

/** `relativeError` → `relative error`. */
export function metricTitle(name: string): string {
  return ownTitles.get(name) ?? name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
}

/** `1 worker`, `1,200 rows`. */
export function counted(count: number, noun: string): string {
  return `${Number.isInteger(count) ? grouped(count) : count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`
}

/** `a`, `a and b`, `a, b and c`. */
export function joinWords(words: readonly string[], conjunction = 'and'): string {
  if (words.length < 2) return words[0] ?? ''
  return `${words.slice(0, -1).join(', ')} ${conjunction} ${words.at(-1)}`
}

/** Capitalises the first letter. */
export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
