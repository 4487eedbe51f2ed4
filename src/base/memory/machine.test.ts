import { describe, expect, test } from 'vitest'
import type { MemoryError } from '../errors.ts'
import { coreQuota, machineMemory, requireMemory } from './machine.ts'
import { formatBytes } from '../text/format.ts'

const gib = 2 ** 30

function files(table: Record<string, string>) {
  return (path: string) => table[path]
}

test('machineMemory reports the whole machine if there are no control groups', () => {
  const memory = machineMemory(files({}))
  expect(memory.totalBytes).toBeGreaterThan(memory.freeBytes)
  expect(memory.freeBytes).toBeGreaterThan(0)
})

test('the lowest limit of all ancestor groups applies, and file caches count as free', () => {
  const memory = machineMemory(
    files({
      '/proc/self/cgroup': '0::/user/job\n',
      '/sys/fs/cgroup/user/job/memory.max': 'max\n',
      '/sys/fs/cgroup/user/job/memory.current': '1000\n',
      '/sys/fs/cgroup/user/memory.max': `${gib / 16}\n`,
      '/sys/fs/cgroup/user/memory.current': `${gib / 32}\n`,
      '/sys/fs/cgroup/user/memory.stat': `anon 5\ninactive_file ${gib / 64}\n`,
    }),
  )
  expect(memory).toEqual({ totalBytes: gib / 16, freeBytes: gib / 16 - gib / 64 })
})

test('version 1 groups apply, even if the container hides the path of the process', () => {
  const memory = machineMemory(
    files({
      '/proc/self/cgroup': '12:cpu,cpuacct:/docker/abc\n4:memory:/docker/abc\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': `${gib / 16}\n`,
      '/sys/fs/cgroup/memory/memory.usage_in_bytes': `${gib / 8}\n`,
      '/sys/fs/cgroup/memory/memory.stat': 'total_inactive_file 4096\n',
    }),
  )
  expect(memory).toEqual({ totalBytes: gib / 16, freeBytes: 0 })
})

test('requireMemory throws one line with the needed and free bytes', () => {
  const memory = { totalBytes: 8 * gib, freeBytes: 2 * gib }
  requireMemory(2 * gib, 'a run that just fits', memory)
  const attempt = () => requireMemory(3 * gib, '4 workers with vgg-a', memory)
  expect(attempt).toThrow(/not enough memory for 4 workers with vgg-a — expected at most 2\.00 GiB \(free of 8\.00 GiB\), got 3\.00 GiB/)
  try {
    attempt()
  } catch (error) {
    expect((error as MemoryError).details).toMatchObject({ askedBytes: 3 * gib, freeBytes: 2 * gib, usedBytes: 6 * gib })
  }
})

test('formatBytes prints three digits and a binary unit', () => {
  expect([0, 1023, 1024, 15 * 1024, 2.5 * gib, 900 * gib].map(formatBytes)).toEqual([
    '0 B',
    '1023 B',
    '1.00 KiB',
    '15.0 KiB',
    '2.50 GiB',
    '900 GiB',
  ])
})

describe('coreQuota', () => {
  const unified = (own: string, parent = 'max 100000') => ({
    '/proc/self/cgroup': '0::/pod/job\n',
    '/sys/fs/cgroup/pod/job/cpu.max': `${own}\n`,
    '/sys/fs/cgroup/pod/cpu.max': `${parent}\n`,
  })
  // Inside a container, only the root of the groups is mounted.
  const legacy = (quota: number) => ({
    '/proc/self/cgroup': '3:cpuset:/docker/abc\n2:cpu,cpuacct:/docker/abc\n0::/\n',
    '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': `${quota}\n`,
    '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '50000\n',
  })

  test.each<[string, Record<string, string>, number]>([
    ['version 2', unified('400000 100000'), 4],
    ['a lower quota of the parent', unified('400000 100000', '200000 100000'), 2],
    ['two and a half cores', unified('250000 100000'), 2],
    ['a tenth of a core', unified('10000 100000'), 1],
    ['version 2 without a quota', unified('max 100000'), Infinity],
    ['version 1', legacy(150_000), 3],
    ['version 1 without a quota', legacy(-1), Infinity],
    ['a system without control groups', {}, Infinity],
  ])('reads %s', (_, files, cores) => {
    expect(coreQuota((path) => files[path])).toBe(cores)
  })
})
