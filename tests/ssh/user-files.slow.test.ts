/** Code, rows and models that only the driver has. The workers run on bare hosts, one of them under another account. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { transform } from 'esbuild'
import { beforeAll, describe, expect, it } from 'vitest'
import { whereIs } from '../../dist/data/registry/load.js'
import { encoderFiles, reviewsCsv } from '../pretrained/embedding-rows.ts'
import { skipsWithout } from '../skips-without.ts'
import { bare, hasSshHosts, prepared, SshHosts, shortWaits } from './ssh-hosts.ts'
import { release } from '../slow.ts'

const mnist = await whereIs('mnist')
const spread = '--fabric mpi --workers 2 --hosts b,other@c'
const example = (name: string): string => readFileSync(new URL(`../../examples/${name}`, import.meta.url), 'utf8')

const script = `import { ColumnTransformer, data, fit, GridSearchCV, LogisticRegression, Pipeline, TextEmbedder } from 'tutti'
import system from './learner.mjs'
const hosts = { fabric: 'mpi', workers: 2, hosts: ['b', 'other@c'] }
const numbers = await data.readCsv('numbers.csv')
const learn = async (spread) => (await fit({ system, data: numbers, maxSteps: 3, ...spread })).summary.finalMetric
const reviews = await data.readCsv('reviews.csv', { target: 'label' })
const model = new Pipeline([new ColumnTransformer([['text', new TextEmbedder({ model: 'hf:owner/model' }), ['text']]]), new LogisticRegression()])
const search = await new GridSearchCV({ estimator: model, paramGrid: { C: [100] }, cv: 2 }).fit(reviews, hosts)
search.bestEstimator_.save('embedded.safetensors')
console.log(JSON.stringify({ far: await learn(hosts), near: await learn({ fabric: 'virtual', workers: 2 }), score: search.bestScore_ }))`

const numbers = (rows: number, yes = 1): string =>
  `x,z,y\n${Array.from({ length: rows }, (_, row) => `${row % 97},${row % 13},${row % 97 > 40 + (row % 17) ? yes : 1 - yes}\n`).join('')}`

describe.skipIf(skipsWithout('test hosts', hasSshHosts))('bare hosts', { timeout: 300_000 }, () => {
  let hosts: SshHosts
  beforeAll(async () => {
    hosts = await SshHosts.start({ a: prepared, b: bare, c: bare })
    return () => hosts.close()
  }, 120_000)
  beforeAll(() => write({ 'node_modules/lucky/index.js': "module.exports = require('path').basename(__dirname).length" }))

  async function write(files: Record<string, string | Uint8Array>): Promise<void> {
    for (const [name, content] of Object.entries(files)) await hosts.write('a', name, content)
  }

  async function run(command: string, env: Record<string, string> = {}) {
    const outcome = await hosts.run('a', command, { env: { ...shortWaits, HF_HUB_OFFLINE: '1', ...env } })
    expect(outcome.code, outcome.stderr).toBe(0)
    return outcome
  }

  it.skipIf(!mnist.found)('train a network with the user’s system on a named dataset', release, async () => {
    for (const path of mnist.paths) await write({ [`data/mnist/${basename(path!)}`]: readFileSync(path!) })
    await write({ 'my-system.ts': example('my-system.ts') })
    // The training rows are in a scratch file, and the test rows in memory.
    const flags = '--workload lenet-5/mnist --system ./my-system.ts --rows 20000 --steps 4'
    await run(`tutti run ${flags} ${spread}`, { TUTTI_SCRATCH_ABOVE: '10000000' })
  })

  it('get an environment with its package but no secrets, and name a data file that they lack', async () => {
    const environment = `import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import lucky from 'lucky'
import { corridor } from './parts/corridor.ts'
export default { ...corridor, rescale: false, make(random: never) {
  if (hostname() !== 'a' && JSON.stringify(process.env).includes('made-up')) throw new Error('a secret has arrived')
  readFileSync(new URL('./map-' + lucky, import.meta.url))
  return corridor.make(random)
} }`
    await write({ 'walk.ts': environment, 'parts/corridor.ts': example('my-environment.ts'), 'map-5': '' })
    const secrets = { AWS_SECRET_ACCESS_KEY: 'made-up', HF_TOKEN: 'made-up', TUTTI_API_KEY: 'made-up', PGPASSWORD: 'made-up' }
    const { stderr } = await hosts.run('a', `tutti run --environment ./walk.ts --system rl-ppo --steps 500 ${spread}`, {
      env: { ...shortWaits, ...secrets },
    })
    expect(stderr).toMatch(/^note: sending your code to the hosts \(.*\): walk\.ts, parts\/corridor\.ts, lucky$/m)
    expect(stderr).toMatch(/on host [bc]: module: walk\.ts cannot run — .*\/home\/user\/map-5.* \(tutti sends no data files/)
  })

  it('get the learner, the rows and the hub model of a script', release, async () => {
    const [cache, commit] = ['.cache/huggingface/hub/models--owner--model', 'a'.repeat(40)]
    for (const [name, content] of Object.entries(encoderFiles(1))) await write({ [`${cache}/snapshots/${commit}/${name}`]: content })
    for (const name of ['modules.json', 'tokenizer_config.json']) await write({ [`${cache}/.no_exist/${commit}/${name}`]: '' })
    const { code } = await transform(example('my-statistic.ts'), { loader: 'ts' })
    await write({ [`${cache}/refs/main`]: commit, 'script.mjs': script, 'learner.mjs': `import 'lucky'\n${code}` })
    await write({ 'numbers.csv': numbers(300), 'reviews.csv': reviewsCsv(60) })
    await hosts.write('b', 'numbers.csv', numbers(300, 0))
    const { far, near, score } = JSON.parse((await run('node script.mjs')).stdout)
    expect(far / near).toBeCloseTo(1, 6)
    expect(score).toBeGreaterThan(0.6)
    const { stdout } = await run(`tutti predict embedded.safetensors reviews.csv ${spread}`)
    expect(stdout.match(/liked/g)).toHaveLength(60)
  })

  it('fit and predict a large table, although one of them has another file at its path', release, async () => {
    await write({ 'large.csv': numbers(30_000), 'scratch/empty': '' })
    await hosts.write('b', 'large.csv', numbers(30_000, 0))
    const commands = (out: string, flags: string): string =>
      `tutti fit large.csv --estimator logistic-regression --no-refit --out ${out} ${flags} && tutti predict ${out} large.csv -o ${out}.csv/ ${flags}`
    const env = { TUTTI_SCRATCH_ABOVE: '100000', TUTTI_SCRATCH: '/home/user/scratch' }
    await run(commands('near', '--workers 2'), env)
    const { stderr } = await run(commands('far', spread), env)
    expect(stderr).toContain('TUTTI_SCRATCH: host c cannot write to /home/user/scratch')
    await run('cmp {near,far}/model.safetensors && diff -r {near,far}.csv')
  })

  it('keep nothing but the kit', async () => {
    const others = "find /home /tmp /var/tmp /dev/shm \\( -name kits -o -name .ssh \\) -prune -o -type f ! -name '.*' -print"
    await expect.poll(() => hosts.root('c', others), { timeout: 30_000 }).toBe('')
  })
})
