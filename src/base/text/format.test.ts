import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import {
  counted,
  formatBytes,
  formatCount,
  formatFactor,
  formatMetric,
  formatNumber,
  formatRate,
  formatRatio,
  formatRows,
  formatSeconds,
  formatShare,
  formatShort,
  formatSpread,
  joinWords,
  metricTitle,
} from './format.ts'

describe('units', () => {
  it.each([
    [0, '0 s'],
    [2e-9, '2.00 ns'],
    [850e-6, '850 µs'],
    [0.0123, '12.3 ms'],
    [4.2, '4.20 s'],
    [99.99, '100 s'],
    [185, '3 min 05 s'],
    [119.6, '2 min 00 s'],
    [3599.7, '1 h 00 min'],
    [7800, '2 h 10 min'],
  ])('formatSeconds(%d) is %s', (seconds, text) => {
    expect(formatSeconds(seconds)).toBe(text)
  })

  it('keeps two digits of small ratios, and gives wide spreads as multiples', () => {
    expect([1.234, 0.5, 0.0123, 0].map(formatRatio)).toEqual(['1.23', '0.50', '0.012', '0.00'])
    expect([0.042, 0.999, 1.299, 25].map(formatSpread)).toEqual(['±4.2 %', '±99.9 %', '±1.3x', '±25x'])
  })

  it.each([
    [60_000, '60,000'],
    [999_999, '999,999'],
    [1_200_000, '1.20 M'],
    [2e9, '2.00 G'],
  ])('formatCount(%d) is %s', (count, text) => {
    expect(formatCount(count)).toBe(text)
  })

  it('gives sizes in binary units', () => {
    const sizes = [0, 2.5, 1000, 1023.7, 10_240, 1_234_567, 8.2e9]
    expect(sizes.map(formatBytes)).toEqual(['0 B', '2.5 B', '1000 B', '1.00 KiB', '10.0 KiB', '1.18 MiB', '7.64 GiB'])
  })

  it('rounds rates and factors, and drops the zeros of exact values', () => {
    expect([12_345.6, 2.2e7].map(formatRate)).toEqual(['12,300 samples/s', '22.0 M samples/s'])
    expect([1.844, 12.34, 456].map(formatFactor)).toEqual(['1.84 ×', '12.3 ×', '456 ×'])
    expect([2, 0.5, 100, 1200, 3e-7].map((value) => formatShort(value))).toEqual(['2', '0.5', '100', '1,200', '3e-7'])
    expect([527, 6000, 60_000, 1e6].map(formatRows)).toEqual(['527', '6 k', '60 k', '1 M'])
  })

  it('shows a share as 0 % or 100 % only if that is exact', () => {
    const shares = [0, 1e-6, 0.05, 0.0996, 0.183, 0.99999, 1, -0.012]
    expect(shares.map(formatShare)).toEqual(['0 %', '0.1 %', '5 %', '10 %', '18 %', '99.9 %', '100 %', '-1.2 %'])
  })

  it('shows a dash for missing values', () => {
    const texts = [formatSeconds(undefined), formatBytes(Number.NaN), formatFactor(undefined), formatMetric('accuracy', undefined)]
    expect(new Set(texts)).toEqual(new Set(['–']))
    expect(formatNumber(Number.POSITIVE_INFINITY)).toBe('∞')
  })

  it('joins and counts', () => {
    const lists = [joinWords([]), joinWords(['a']), joinWords(['a', 'b'], 'or'), joinWords(['a', 'b', 'c'])]
    expect(lists).toEqual(['', 'a', 'a or b', 'a, b and c'])
    expect([counted(1, 'run'), counted(1200, 'run')]).toEqual(['1 run', '1,200 runs'])
    expect(metricTitle('relativeError')).toBe('relative error')
  })

  it('shows accuracies as percentages and other metrics as numbers', () => {
    expect(formatMetric('f1', 0.9)).toBe('90.00 %')
    expect(formatMetric('rmse', 1.0702)).toBe('1.070')
    expect(formatMetric('relativeError', 3.1e-7)).toBe('3.100e-7')
    expect(formatMetric('accuracy', 0.98834)).toBe('98.83 %')
    expect(formatMetric('inertia', 152_345.6)).toBe('152,346')
  })

  it('keeps numbers within half a percent, whatever their size', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 1e-12, max: 1e15, noNaN: true }), (value) => {
        const back = Number(formatNumber(value).replaceAll(',', ''))
        expect(Math.abs(back - value) / value).toBeLessThanOrEqual(0.0051)
      }),
    )
  })
})
