import { join } from 'node:path'
import { expect, it, onTestFailed, onTestFinished } from 'vitest'
import { readRun } from '../../dist/index.js'
import { skipsWithout } from '../skips-without.ts'
import { bare, hasSshHosts, prepared, SshHosts, shortWaits } from './ssh-hosts.ts'

const endless = '--system bsp --workload mlp/waveform --steps 10000000'

const withHosts = it.skipIf(skipsWithout('test hosts', hasSshHosts))

withHosts('a run takes in a bare host, and survives a killed worker and a power cut', { timeout: 480_000 }, async () => {
  const hosts = await SshHosts.start({ a: prepared, b: bare, c: bare })
  onTestFinished(() => hosts.close())
  // Its temporary folder is beside ours, and has a similar name.
  const foreign = hosts.spawn('a', "mpirun -n 1 sh -c 'echo started; exec sleep infinity'", { as: 'other' })
  await foreign.printed(/started/)
  await hosts.write('a', 'hosts.txt', 'b:1\n')
  const run = hosts.spawn('a', `tutti run ${endless} --fabric mpi --hosts-from hosts.txt --out /shared/run`, { env: shortWaits })
  onTestFailed(() => console.log(run.stderr))
  const restarted = (times: number) => run.printed(new RegExp(`(continuing with.*){${times}}`, 's'))
  await Promise.race([hosts.output('a', 'until grep -qs step /shared/run/metrics.jsonl; do sleep 0.1; done'), run.ended])

  await hosts.output('a', 'echo other@c:1 >>hosts.txt')
  await restarted(1)
  const worker = (await hosts.left()).find((line) => /^b \d+ \S*node .*process-entry/.test(line))
  await hosts.output('b', `kill -KILL ${worker?.split(' ')[1]}`)
  await restarted(2)
  await hosts.powerOff('c')
  await restarted(3)
  await hosts.boot('c')
  await restarted(4)
  run.kill('SIGINT')

  const { code, stderr } = await run.ended
  expect(code).toBe(130)
  expect(stderr.match(/sending Node.*/g)).toEqual([
    expect.stringContaining('b:/home/user/'),
    expect.stringContaining('other@c:/home/other/'),
  ])
  const { restarts = [] } = readRun(join(hosts.shared, 'run')).summary
  expect(restarts).toMatchObject([
    { kind: 'grown', workers: 2, repeatedSteps: 0 },
    { kind: 'lost', workers: 2, lostHosts: [] },
    { kind: 'lost', workers: 1, lostHosts: ['other@c'] },
    { kind: 'grown', workers: 2, repeatedSteps: 0 },
  ])
  for (const { repeatedSteps } of restarts) expect(repeatedSteps).toBeLessThanOrEqual(1)
  const ofOther = [/^a \d+ mpirun -n 1 sh/, /^a \d+ sleep infinity/].map((pattern) => expect.stringMatching(pattern))
  await expect.poll(() => hosts.left(), { timeout: 60_000, interval: 250 }).toEqual(ofOther)
})
