/** Failures during a restart, a lost driver and a large model. `MATRIX=all` runs each test with both versions of Open MPI. */
import { writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { kill } from '../failures/processes.ts'
import { ClusterRun, expectIdle, hostsWith, isChosen, libraries, threeWorkers } from './cluster-run.ts'

const endless = '--system bsp --workload mlp/waveform --global-batch-size 48 --steps 10000000'

describe.each(libraries)('with %s', { timeout: 240_000 }, (library) => {
  const usual = it.runIf(isChosen(library, library === 'the installed MPI'))
  const rare = it.runIf(isChosen(library, false))

  async function started(flags = '', isShared = false) {
    const hosts = hostsWith(library)
    const start = () => new ClusterRun(hosts, `${endless} ${threeWorkers(hosts)} ${flags}`.trim(), { isShared })
    const run = start()
    await run.passes(10)
    return { hosts, run, start, before: run.step }
  }

  usual('a run survives a second failure during its restart, and grows when that host returns', async () => {
    const { hosts, run, before } = await started('--min-workers 2')
    const old = await run.worker(2)
    kill(await run.worker(1))
    await run.worker(2, old)
    hosts.kill(2)
    await run.command.says('continuing with 2 workers')
    hosts.restore(2)
    await run.command.says(/continuing with 2 workers.*continuing with 3 workers/s)
    const { restarts = [] } = (await run.stop()).summary
    expect(restarts.map(({ kind, workers }) => `${kind} ${workers}`)).toEqual(['lost 3', 'lost 2', 'grown 3'])
    for (const { step, repeatedSteps } of restarts) expect(step - repeatedSteps).toBeGreaterThanOrEqual(before - 1)
  })

  usual('Ctrl-C ends the wait for a host, and keeps the last step', async () => {
    const { hosts, run, start, before } = await started('--resume-or-start')
    hosts.kill(1)
    await run.command.says('waiting up to')
    expect((await run.stop()).summary.status).toBe('interrupted')
    hosts.restore(1)
    const again = start()
    await again.passes(run.step)
    expect((await again.stop()).summary.resumedAt).toBeGreaterThanOrEqual(before - 1)
  })

  rare('a run waits for a link that returns, although the old worker may still be alive', async () => {
    const { hosts, run } = await started()
    hosts.cut(1)
    await run.command.says('waiting up to')
    hosts.restore(1)
    await run.command.says('continuing with 3 workers')
    const { restarts = [] } = (await run.stop()).summary
    expect(restarts.map(({ repeatedSteps }) => repeatedSteps <= 1)).toEqual([true])
  })

  for (const [lost, test] of [
    ['driver', rare],
    ['host of the driver', usual],
  ] as const)
    test(`--resume-or-start continues from the last step after the ${lost} was killed`, async () => {
      const { hosts, run, start, before } = await started('--resume-or-start')
      if (lost === 'driver') run.signal('SIGKILL')
      else hosts.kill(0)
      await expectIdle(hosts)
      hosts.restore(0)
      const again = start()
      await again.passes(run.step)
      expect((await again.stop()).summary.resumedAt).toBeGreaterThanOrEqual(before - 1)
    })

  for (const [fate, test] of [
    ['is killed', usual],
    ['loses its power', rare],
  ] as const)
    test(`a standby takes over when the host of the driver ${fate}`, async () => {
      const { hosts, run, before } = await started('--min-workers 2', true)
      const standby = new ClusterRun(hosts, '--standby', { driver: 1, isShared: true })
      await standby.command.says(/stand/)
      if (fate === 'loses its power') hosts.cut(0)
      hosts.kill(0)
      await run.command.ended
      await standby.passes(run.step)
      const { summary, ranks } = await standby.stop()
      expect(summary.resumedAt).toBeGreaterThanOrEqual(before - 1)
      expect(ranks.map(({ host }) => host)).toEqual(hosts.names.slice(1))
    })

  rare('a survivor sends a model of 1 GB to the driver', { timeout: 900_000 }, async () => {
    const hosts = hostsWith(library)
    const rows = Array.from({ length: 40 }, (_, row) => `${Math.sin(row)},${Math.cos(row)},${row % 2 ? 'a' : 'b'}`)
    writeFileSync(hosts.localOf(0, 'rows.csv'), ['x,y,class', ...rows].join('\n'))
    // Four matrices with 8000² values of 4 bytes.
    const model = '--data rows.csv --model mlp:8000,8000,8000,8000,8000 --optimizer sgd --learning-rate 0.0001 --global-batch-size 2'
    const spread = `--workers 2 --min-workers 1 --hosts ${hosts.addresses.slice(1).join()}`
    const run = new ClusterRun(hosts, `--system bsp ${model} --steps 100000 ${spread}`)
    await run.passes(1)
    hosts.kill(1)
    await run.command.says('continuing with 1 worker')
    const { restarts = [] } = (await run.stop()).summary
    expect(restarts.map(({ repeatedSteps }) => repeatedSteps <= 1)).toEqual([true])
  })
})
