import { cpus } from 'node:os'
import { expect, test, vi } from 'vitest'
import { availableCores } from '../../base/memory/machine.ts'
import { waitForQuiet } from './quiet-machine.ts'

vi.mock('node:os', async (original) => ({ ...(await original<object>()), cpus: vi.fn() }))
vi.mock('node:timers/promises')

/** Lets other programs use all cores during the first samples. Each sample reads the times twice. */
function keepBusy(samples: number): void {
  const times = { user: 0, nice: 0, sys: 0, irq: 0, idle: 0 }
  let reads = 0
  vi.mocked(cpus).mockImplementation(() => {
    times[reads++ < 2 * samples ? 'user' : 'idle'] += 1e9
    return Array.from({ length: availableCores() }, () => ({ model: '', speed: 0, times: { ...times } }))
  })
}

test.each([
  { busy: 0, timeout: 120, load: 0, notes: 0 },
  { busy: 5, timeout: 120, load: 0, notes: 1 },
  { busy: 5, timeout: 3, load: 1, notes: 1 },
  { busy: 1, timeout: 0, load: 1, notes: 0 },
])('a wait of $timeout s for a machine that is busy for $busy s ends at the load $load', async ({ busy, timeout, load, notes }) => {
  keepBusy(busy)
  const onWait = vi.fn()
  expect(await waitForQuiet(timeout, onWait)).toBeCloseTo(load)
  expect(onWait).toHaveBeenCalledTimes(notes)
})
