/** Commands that name only their hosts. Those have nothing but sshd; b has two cores, and c has one. */
import { beforeAll, describe, expect, it } from 'vitest'
import { skipsWithout } from '../skips-without.ts'
import { bare, hasSshHosts, prepared, SshHosts } from './ssh-hosts.ts'

const rows = Array.from({ length: 300 }, (_, row) => `${row % 17},${row % 5},${row % 17 > 8 ? 'yes' : 'no'}\n`)
const named = '--hosts b,other@c.lab.test'

describe.skipIf(skipsWithout('test hosts', hasSshHosts))('--hosts alone', { timeout: 300_000 }, () => {
  let hosts: SshHosts

  beforeAll(async () => {
    hosts = await SshHosts.start({ a: prepared, b: bare, c: bare })
    return () => hosts.close()
  }, 120_000)

  beforeAll(async () => {
    // A login inherits the cores of sshd.
    for (const [host, cores] of Object.entries({ b: '0,1', c: '0' })) await hosts.root(host, `taskset -pc ${cores} $(pgrep -ox sshd)`)
    await hosts.write('a', 'table.csv', `x,y,stays\n${rows.join('')}`)
  })

  async function notesOf(command: string): Promise<string> {
    const { code, stderr } = await hosts.run('a', `tutti ${command}`)
    expect(code, stderr).toBe(0)
    return stderr
  }

  const logins = async (): Promise<number> => Number(await hosts.root('b', 'grep Accepted /var/log/sshd.log | wc -l'))

  it('reports the problems of all hosts before it reads the table', async () => {
    await hosts.write('a', 'broken.parquet', 'no table')
    const { stderr } = await hosts.run('a', 'tutti fit broken.parquet --hosts b,nobody@c --no-kit')
    expect(stderr).toMatch(/b cannot run tutti.*--no-kit.*nobody@c cannot be reached/)
    expect((await hosts.run('a', 'tutti fit table.csv --hosts b:2222')).stderr).toMatch(/looks like a port.*alias/)
  })

  it('searches on all cores', async () => {
    const notes = await notesOf(`fit table.csv --estimator logistic-regression --trials 2 ${named}`)
    expect(notes).toContain('using 3 workers with the fabric mpi on b:2, other@c.lab.test:1\n')
  })

  it('fits a tiny table with one worker on each host, and predicts on all cores', async () => {
    const before = await logins()
    const notes = await notesOf(`fit table.csv --estimator logistic-regression --no-refit --out model ${named}`)
    expect(notes).toContain('using 2 workers with the fabric mpi on b:1, other@c.lab.test:1; all 3 slots')
    expect(notes).toMatch(/2 workers, 2 processes on 2 hosts · .* free on (b|other@c)/)
    expect(await notesOf(`predict model table.csv -o there.csv ${named} --ports 50000-50100`)).toContain('using 3 workers')
    // Each command logs in once for the check, and once for its workers.
    expect(await logins()).toBe(before + 4)
    await notesOf('predict model table.csv -o here.csv')
    expect(await hosts.read('a', 'there.csv')).toBe(await hosts.read('a', 'here.csv'))
  })

  it('starts without a host that refuses the login, and with as many workers as the system accepts', async () => {
    const notes = await notesOf('run --data table.csv --system solo --steps 2 --hosts nobody@c,b:3 --min-workers 1')
    expect(notes).toContain('nobody@c cannot be reached')
    expect(notes).toContain('b has 3 slots, but only 2 cores')
    expect(notes).toContain('using 1 worker with the fabric mpi on b:1')
  })

  it('keeps the meaning of a command with a fabric, and names its idle host', async () => {
    const notes = await notesOf(`run --workload ols/linear --rows 100 --fabric mpi ${named}`)
    expect(notes).toContain('1 worker, 1 process on 1 host')
    expect(notes).toContain('no worker runs on other@c.lab.test')
    await expect.poll(() => hosts.left(), { timeout: 20_000 }).toEqual([])
  })
})
