/** Searches a capture of the link between two hosts for rows, code and keys. */
import { existsSync } from 'node:fs'
import { beforeAll, describe, expect, it } from 'vitest'
import { installed, startS3 } from '../connections/programs.ts'
import { skipsWithout } from '../skips-without.ts'
import { release } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { captured, forwardPort } from './capture.ts'
import { hasSshHosts, SshHosts, shortWaits, withSlurm } from './ssh-hosts.ts'

const weed = installed('seaweedfs/bin/weed')
const store = tempFolder('private-link')
const incomes = Array.from({ length: 3000 }, (_, row) => 50_000.25 + 17 * row)
const table = `income,town,stays\n${incomes.map((income, row) => `${income},planted-${row % 3},${row % 2}\n`).join('')}`

const train = 'tutti run --workload mlp/waveform --rows 500 --steps 100000000 --fabric mpi --workers 2 --checkpoint-every-seconds 1'

/** The word travels in the job, from worker to worker, and in the result. */
const countWords = (options: object) => `import { countWords } from 'tutti'
const text = Array.from({ length: 400 }, (_, line) => 'plantedword' + (line % 40)).join('\\n')
const counts = await countWords(text, { fabric: 'mpi', workers: 2, ...${JSON.stringify(options)} })
console.log(counts.get('plantedword7'))`

const incomesIn = (packets: Buffer) =>
  incomes.filter((income) =>
    [Float32Array.of(income), Float64Array.of(income)].some((bytes) => packets.includes(Buffer.from(bytes.buffer))),
  )

describe.skipIf(skipsWithout('test hosts and tcpdump', hasSshHosts && existsSync('/usr/bin/tcpdump')))(
  'the link between hosts',
  { timeout: 120_000 },
  () => {
    let hosts: SshHosts
    beforeAll(async () => {
      hosts = await SshHosts.start({ a: withSlurm, b: withSlurm, c: withSlurm })
      await hosts.write('a', '/shared/rows.csv', table)
      return () => hosts.close()
    })

    const run = (command: string, env = {}) => hosts.output('a', `cd /shared; ${command}`, { env: { ...shortWaits, ...env } })

    async function packetsOfWords(start: string, options: object): Promise<Buffer> {
      await hosts.write('a', '/shared/count.mjs', countWords(options))
      return await captured(hosts, 'b', 'ip', async () => expect((await run(`${start} count.mjs`)).trim()).toBe('10'))
    }

    it('shows no row, no message and no token of a run over ssh', async () => {
      const packets = await packetsOfWords('node', { hosts: ['a', 'b'] })
      expect(packets.includes('TUTTI_MPI_LIFELINE'), 'the messages of Open MPI are in the capture').toBe(true)
      for (const text of ['plantedword', 'TUTTI_MPI_TOKEN']) expect(packets.includes(text), text).toBe(false)
    })

    it('shows the messages on a trusted network', async () => {
      expect((await packetsOfWords('node', { hosts: ['a', 'b'], trustedNetwork: true })).includes('plantedword')).toBe(true)
    })

    it.each([
      ['salloc', 'salloc -w b,c --ntasks-per-node=1 node', {}],
      ['srun', 'srun --mpi=pmix -w b,c -n2 tutti exec', {}],
      ['mpirun', 'mpirun -H b,c -n 2 --bind-to none tutti exec', {}],
      ['threads in processes', 'node', { fabric: 'hybrid', workers: 4, hosts: ['a:2', 'b:2'] }],
    ])('shows no message with %s', release, async (_, start, options) => {
      expect((await packetsOfWords(start, options)).includes('plantedword')).toBe(false)
    })

    it.each([
      ['short sums', 'run --system bsp --model mlp:8'],
      ['short and long blocks', 'run --system fsdp --model mlp:400,400'],
    ])('carries %s of three workers as a trusted network does', async (_, line) => {
      const lossOf = async (flags: string) => {
        const command = `tutti ${line} --data rows.csv --steps 5 --fabric mpi --workers 3 --hosts a,b,c --out sums --force --json ${flags}`
        return JSON.parse(await run(command)).finalLoss
      }
      expect(await lossOf('')).toBeCloseTo(await lossOf('--trusted-network'), 5)
    })

    it('shows no income of a fit', async () => {
      const fit = 'tutti fit rows.csv --estimator logistic-regression --no-refit --fabric mpi --hosts b:2 --workers 2 --out fit'
      const packets = await captured(hosts, 'b', 'ip', () => run(fit))
      expect(packets.includes('planted')).toBe(false)
      // A few numbers of four bytes may occur by chance.
      expect(incomesIn(packets).length).toBeLessThan(10)
    })

    it.skipIf(!weed)('shows no key for S3, even on a trusted network, and no file has it', async () => {
      const s3 = await startS3(weed!, store)
      const server = await forwardPort(hosts, 'a', s3.port)
      try {
        await s3.put('rows.csv', table)
        const env = {
          AWS_ENDPOINT_URL: `http://${hosts.address('a')}:${s3.port}`,
          AWS_ACCESS_KEY_ID: 'writer',
          AWS_SECRET_ACCESS_KEY: 'made-up',
          AWS_EC2_METADATA_DISABLED: 'true',
          TUTTI_SCRATCH_ABOVE: '10000',
        }
        const flags = '--estimator gaussian-nb --no-refit --fabric mpi --hosts b:2 --workers 2 --trusted-network --out lake'
        const packets = await captured(hosts, 'b', 'ip', () => run(`tutti fit s3://lake/rows.csv ${flags}`, env))
        expect(packets.includes('Credential=writer'), 'host b has read from the store').toBe(true)
        expect(packets.includes('made-up')).toBe(false)
        expect(await run('grep -rl made-up lake; true')).toBe('')
      } finally {
        server.close()
        await s3.stop()
      }
    })

    it("gives another host none of the driver's secrets, and no command line has the token", async () => {
      const secrets = { AWS_SECRET_ACCESS_KEY: 'hush', TUTTI_AMQP_URL: 'amqp://me:hush@a', TUTTI_MY_TOKEN: 'hush' }
      const running = hosts.spawn('a', `echo $$ >pid; exec ${train} --hosts a,b --out spread`, { env: { ...shortWaits, ...secrets } })
      await expect.poll(() => hosts.output('a', 'ls spread/checkpoint'), { timeout: 100_000, interval: 500 }).toContain('latest.json')
      const shown = (host: string, file: string) =>
        hosts.output(host, `for pid in $(pgrep -u user); do cat /proc/$pid/${file}; done 2>&1; true`)
      const [variables, ...lines] = [await shown('b', 'environ'), await shown('a', 'cmdline'), await shown('b', 'cmdline')]
      await hosts.output('a', 'kill $(cat pid)')
      await running.ended
      const token = /TUTTI_MPI_TOKEN=(\w{64})/.exec(variables)![1]!
      expect(variables + lines.join()).not.toContain('hush')
      expect(lines.join()).not.toContain(token)
    })

    it('has no listener of tutti on one host, except on the loopback', async () => {
      const running = hosts.spawn('a', `echo $$ >pid; exec ${train} --out alone`, { env: shortWaits })
      await expect.poll(() => hosts.output('a', 'ls alone/checkpoint'), { timeout: 120_000, interval: 500 }).toContain('latest.json')
      const listeners = (await hosts.root('a', 'ss -ltunpH'))
        .split('\n')
        .filter((line) => !/sshd|slurm|munge|mpirun/.test(line) && line !== '')
      await hosts.output('a', 'kill $(cat pid)')
      await running.ended
      expect(listeners).toEqual([expect.stringContaining(' 127.0.0.1:')])
    })
  },
)
