/** Jobs on a real Slurm, and runs that lose their ssh connection. Host a is the login node, and node e lacks tutti. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { shellWord } from '../../src/base/text/shell-word.ts'
import { skipsWithout } from '../skips-without.ts'
import { hasSshHosts, SshHosts, withSlurm } from './ssh-hosts.ts'
import { release } from '../slow.ts'

/** The workers mostly wait for the simulated network, so they leave the cores to other tests. */
const endless = 'run --workload mlp/waveform --rows 500 --steps 1000000 --network 100ms:100mb --checkpoint-every-seconds 3600'
const patiently = { timeout: 150_000, interval: 500 }

describe.skipIf(skipsWithout('test hosts', hasSshHosts))('long runs', () => {
  let hosts: SshHosts
  const onLogin = (command: string) => hosts.run('a', `cd /shared; ${command}`)
  const outputOf = async (command: string) => (await hosts.output('a', `cd /shared; ${command}`)).trim()
  const textIn = (dir: string, name: string) => readFileSync(join(hosts.shared, dir, name), 'utf8')
  const jsonIn = (dir: string, name: string) => JSON.parse(textIn(dir, name))
  const stepOf = (dir: string): number => {
    const { work } = jsonIn(dir, '.driver/progress.json')
    return work.unit === 'steps' ? work.done : 0
  }
  const savedStep = (dir: string): number => jsonIn(dir, 'checkpoint/latest.json').step
  const passes = (dir: string, step: number) => vi.waitFor(() => expect(stepOf(dir)).toBeGreaterThan(step), patiently)
  const logs = (dir: string, pattern: RegExp) => expect.poll(() => textIn(dir, 'stderr.log'), patiently).toMatch(pattern)
  const reaches = (job: string, state: string) => expect.poll(() => outputOf(`squeue -h -t all -j ${job} -o %T`), patiently).toBe(state)
  const submit = async (options: string, dir: string): Promise<string> =>
    JSON.parse(await outputOf(`tutti submit --json ${options} -- ${endless} --workers 2 --out ${shellWord(dir)}`)).job

  beforeAll(async () => {
    hosts = await SshHosts.start({ a: withSlurm, b: withSlurm, c: withSlurm, d: withSlurm, e: { kind: 'slurm' } })
    await hosts.write('a', '/shared/table.csv', readFileSync(new URL('../../examples/customers.csv', import.meta.url)))
    return () => hosts.close()
  })

  // The shortest time limit is a minute, so the other tests run while this job waits for it.
  let longJob: string
  beforeAll(async () => {
    longJob = await submit('--nodes 2 --ntasks-per-node=1 --exclude=e --time-limit 1m', 'long')
    await passes('long', 0)
    // The job then stays in the queue after its first start.
    await hosts.root('a', 'scontrol create PartitionName=other Nodes=ALL Default=YES; scontrol update PartitionName=all State=DOWN')
  })

  it('scancel saves and ends a job, whose folder has an odd name', async () => {
    const dir = `a b'c"%j $HOME\nd`
    const job = await submit('--nodelist=c,d --ntasks-per-node=1', dir)
    await passes(dir, 0)
    const step = stepOf(dir)
    await outputOf(`scancel ${job}`)
    const followed = await onLogin(`tutti runs --follow ${shellWord(dir)}`)
    expect(followed).toMatchObject({ code: 130, stderr: expect.stringContaining(`JOB ${job} ON c CANCELLED`) })
    expect(savedStep(dir)).toBeGreaterThanOrEqual(step)
    await reaches(job, 'CANCELLED')
  })

  it('follows and stops a job in the queue', release, async () => {
    const job = await submit('--hold', 'held')
    const follower = hosts.spawn('a', 'tutti runs --follow /shared/held')
    await follower.printed(/waits in the queue \(JobHeldUser\)/)
    await expect(submit('--hold', 'held')).rejects.toThrow('another run uses held')
    expect(await outputOf('tutti runs --stop held')).toBe('the run was stopped')
    expect((await follower.ended).code).toBe(130)
    await reaches(job, 'CANCELLED')
    expect((await onLogin('tutti fit --resume held')).stderr).toContain('submit the first command again')
  })

  it('says that a job is too large for its partition', release, async () => {
    await submit('--nodes=99', 'large')
    const follower = hosts.spawn('a', 'tutti runs --follow /shared/large')
    await follower.printed(/asks for more than its partition has/)
    await outputOf('tutti runs --stop large')
    await follower.ended
  })

  it.each([
    ['e', 'lacking', /node e lacks \S+node/],
    ['d', '/home/user/private', /before tutti started .*shared folder/],
  ])('says what node %s lacks', release, async (nodes, dir, line) => {
    await submit(`--nodelist=${nodes}`, dir)
    const { code, stdout, stderr } = await onLogin(`tutti runs --follow ${dir}`)
    expect({ code, text: stderr + stdout }).toEqual({ code: 1, text: expect.stringMatching(line) })
  })

  it('srun runs a script on its tasks, but not a command that starts its own workers', release, async () => {
    await hosts.write('a', '/shared/mpi.json', '{ "fabric": "mpi" }')
    for (const flags of ['--fabric mpi', '--config mpi.json']) {
      const refused = await onLogin(`srun -w c,d -n2 tutti ${endless} ${flags} --workers 2`)
      expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('srun has started this command 2 times') })
    }
    const script = `import { runWorkload } from 'tutti'
const { config, summary } = await runWorkload('ols/linear', { fabric: 'mpi', workers: 2, rows: 500 })
console.log(config.processes, summary.status)`
    await hosts.write('a', '/shared/train.mjs', script)
    expect(await outputOf('srun --mpi=pmix -w c,d -n2 tutti exec train.mjs')).toBe('2 done')
  })

  it('mpirun finds a tutti that is only on the PATH of the user, with the flags of the manual', release, async () => {
    await outputOf('mkdir bin && cp /usr/local/bin/tutti bin/own-tutti')
    const mpirun = 'mpirun -H c,d -n 2 --bind-to none -x PATH'
    expect(await outputOf(`PATH=/shared/bin:$PATH ${mpirun} own-tutti exec train.mjs`)).toBe('2 done')
  })

  it('a search uses all slots of salloc', release, async () => {
    const search = 'fit table.csv --target stays --estimator decision-tree --trials 2 --fabric mpi --out search'
    const command = hosts.spawn('a', `cd /shared; salloc -w b,c,d --ntasks-per-node=1 tutti ${search}`)
    // The long job has no worker on d.
    await expect.poll(async () => (await hosts.run('d', 'pgrep -f [p]rocess-entry')).code, patiently).toBe(0)
    expect(await command.ended).toMatchObject({ code: 0 })
    expect(jsonIn('search', 'config.json').workers).toBeGreaterThanOrEqual(3)
  })

  it('nohup and --detach survive a dropped ssh connection, and stop from another host', release, async () => {
    const run = `tutti ${endless} --workers 2 --out /shared`
    const input = `nohup ${run}/nohup &\n${run}/detached --detach; echo shell=$$.\n`
    const login = hosts.spawn('a', 'ssh -tt d', { input })
    await login.printed(/in the background\s+follow.*shell=\d+\./s)
    await passes('nohup', 0)
    login.kill('SIGKILL')
    await hosts.output('d', `while kill -0 ${/shell=(\d+)/.exec(login.stdout)![1]}; do sleep 0.1; done`)
    for (const dir of ['nohup', 'detached']) {
      await passes(dir, stepOf(dir) + 5)
      const step = stepOf(dir)
      expect(await outputOf(`tutti runs --stop ${dir}`)).toBe('the run was stopped')
      expect(savedStep(dir)).toBeGreaterThanOrEqual(step)
    }
  })

  it('a job continues after its time limit, the loss of its driver and the loss of another node', release, async () => {
    const follower = hosts.spawn('a', 'tutti runs --follow /shared/long')
    await reaches(longJob, 'PENDING')
    const atLimit = savedStep('long')
    expect(jsonIn('long', 'summary.json')).toMatchObject({ status: 'interrupted', steps: atLimit })
    await hosts.root('a', `scontrol update JobId=${longJob} TimeLimit=60; scontrol update PartitionName=all State=UP`)
    await logs('long', /starts on.*starts on/s)
    await passes('long', atLimit)
    await follower.printed(/running as process \d+ on b, with 2 workers on b.*c/)

    await hosts.powerOff('b')
    await logs('long', /starts on c,d/)
    await passes('long', atLimit)
    await hosts.powerOff('d')
    await logs('long', /host d lost.*continuing with 1 worker/)
    await expect.poll(() => outputOf(`squeue -h -j ${longJob} -o %N`), patiently).toBe('c')

    expect(await outputOf('tutti runs --stop long')).toBe('the run was stopped')
    expect(jsonIn('long', 'summary.json').resumedAt).toBeGreaterThanOrEqual(atLimit)
    expect((await follower.ended).code).toBe(130)
    await expect.poll(() => hosts.left(), patiently).toEqual([])
  })
})
