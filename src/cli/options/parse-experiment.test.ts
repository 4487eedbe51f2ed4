import { describe, expect, it } from 'vitest'
import { parseHosts, parseSchedule } from './parse-experiment.ts'

describe('parseHosts', () => {
  it('returns hosts in the format of the fabric', () => {
    expect(parseHosts('a, b:8,c:*')).toEqual(['a', 'b:8', 'c:*'])
  })

  it.each(['a:0', 'a:b', 'a:8:9', ''])('rejects %j', (text) => {
    expect(() => parseHosts(text)).toThrow(/expected/)
  })
})

describe('parseSchedule', () => {
  it.each([
    ['polynomial', { kind: 'polynomial', power: 1 }],
    ['polynomial:0.5', { kind: 'polynomial', power: 0.5 }],
    ['inverse-sqrt:400', { kind: 'inverse-sqrt', steps: 400 }],
    ['step:10', { kind: 'step', every: 10, factor: 0.1 }],
  ])('reads %s', (text, spec) => {
    expect(parseSchedule(text)).toEqual(spec)
  })

  it('rejects other text, and lists the schedules', () => {
    expect(() => parseSchedule('inverse-sqrt')).toThrow("polynomial[:POWER] or inverse-sqrt:STEPS, got 'inverse-sqrt'")
  })
})
