import type { Estimate } from '../../src/base/statistics.ts'

export { robustMean as estimate } from '../../src/base/statistics.ts'

export function intervalText({ low, high }: Estimate): string {
  return [low, high].map((end) => end.toLocaleString('en', { maximumSignificantDigits: 3 })).join(' to ')
}
