/** A run between sites survives faults, and ends with the predictions of an unbroken run. The site south has its own process. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import * as tutti from '../../dist/index.js'
import { freePort, type LocalGroup, type SiteProcesses, startSites } from '../../dist/sites/local-group.js'
import { slow, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { formClinics, program, RunningSites } from './clinics.ts'
import { columns, patients } from './patients.ts'
import { type Relay, startRelay } from './relay.ts'

const fresh = patients(3, 50).map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])))
type How = Pick<tutti.FitOptions, 'out' | 'resume' | 'timeoutMs' | 'onEvent'> & { readonly checkpointEverySeconds?: number }
const trees = { maxIter: 8, maxLeafNodes: 3 }

describe('a run between sites', slow, () => {
  const root = tempFolder('site-faults')
  let [local, relay, group] = [] as unknown as [LocalGroup, Relay, tutti.Group]
  let south: SiteProcesses
  let others: RunningSites
  const startSouth = () => startSites({ ...local, sites: local.sites.slice(2) }, program)
  const open = async () => (group = await tutti.openGroup(local.name, { home: local.home, onNote() {} }))
  beforeAll(async () => {
    const port = await freePort()
    relay = await startRelay(port)
    local = await formClinics(root, undefined, {}, { address: `127.0.0.1:${relay.port}`, listen: `127.0.0.1:${port}` })
    await open()
    south = startSouth()
    others = new RunningSites({ ...local, sites: local.sites.slice(0, 2) })
  })
  afterAll(async () => {
    await others[Symbol.asyncDispose]()
    for (const each of [south, relay]) each[Symbol.dispose]()
    await group.close()
  })

  const estimator = (make: () => tutti.Pipeline['estimator_'], system?: string) => async (how: How) => {
    const model = await new tutti.Pipeline(['auto', make()]).fit(await group.table('patients', { target: 'stroke' }), {
      ...(system && { system }),
      ...how,
    })
    return { predictions: await model.predictRows(fresh), restarts: model.estimator_.run_.summary.restarts }
  }
  const network =
    (system: string, systemOptions = {}) =>
    async ({ onEvent = () => {}, ...how }: How) => {
      const model = (width: number, outputs: number) => tutti.nn.mlp([width, 8, outputs])
      const spec = {
        model,
        prepare: 'auto' as const,
        optimizer: tutti.optim.adam({ learningRate: 0.01 }),
        until: { steps: 20 },
        system,
        systemOptions,
      }
      const run = await tutti.train({ ...spec, ...how, data: await group.table('patients', { target: 'stroke' }) }, { onEvent })
      return { predictions: await run.model.predictRows(fresh), restarts: run.summary.restarts }
    }
  const boosting = estimator(() => new tutti.HistGradientBoostingClassifier(trees))

  const saving = () => ({ out: mkdtempSync(join(root, 'run-')), checkpointEverySeconds: 0 })

  async function killSite(): Promise<void> {
    const [child] = south.processes
    child.kill('SIGKILL')
    await once(child, 'close')
    south = startSouth()
  }

  it('is not continued if the checkpoints of the sites have learned from different totals', async () => {
    const how = saving()
    const stop = new AbortController()
    const onEvent = ({ type }: tutti.RunEvent) => void (type === 'checkpoint' && stop.abort())
    await boosting({ ...how, onEvent, signal: stop.signal } as How).catch(() => {})
    const runs = join(local.sites[0].dir, 'runs')
    const hashes = readdirSync(runs, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('totals.hash'))
    expect(hashes).not.toEqual([])
    for (const name of hashes) writeFileSync(join(runs, name), 'other totals')
    await expect(boosting({ out: how.out, resume: how.out })).rejects.toThrow(/another request/)
    rmSync(runs, { recursive: true })
  })

  it.each([
    ['gbt-hist', 'a killed site', boosting, killSite],
    ['gbt-hist', 'a cut link', boosting, () => relay.cut()],
    ['lin-lbfgs', 'a cut link', estimator(() => new tutti.LogisticRegression({ tol: 1e-12 })), () => relay.cut()],
    ['km-private', 'a cut link', estimator(() => new tutti.KMeans({ tol: 0, nClusters: 4 })), () => relay.cut()],
    ['fl-secagg', 'a killed site', network('fl-secagg'), killSite],
    ['bsp', 'a cut link', network('bsp'), () => relay.cut()],
    ['local', 'a cut link', network('local'), () => relay.cut()],
    ['diloco', 'a cut link', network('diloco', { innerSteps: 4 }), () => relay.cut()],
  ])('by %s survives %s', slowSample(0, 1), async (_, __, run, fault) => {
    const unbroken = await run({})
    let hasStruck = false
    function onEvent(event: tutti.RunEvent): void {
      if (event.type !== 'checkpoint' || event.step < 3 || hasStruck) return
      hasStruck = true
      void fault()
    }
    const { predictions, restarts } = await run({ ...saving(), onEvent })
    expect(restarts).toMatchObject([{ kind: 'lost', cause: expect.stringMatching(/^site \w+ lost$/) }])
    expect(restarts![0].repeatedSteps).toBeLessThan(restarts![0].step)
    expect(predictions).toEqual(unbroken.predictions)
  })

  it('is resumed after its coordinator was killed', async () => {
    const [unbroken, out] = [await boosting({}), join(root, 'killed')]
    await group.close()
    const script = fileURLToPath(new URL('killed-coordinator.mjs', import.meta.url))
    const child = spawn(process.execPath, [script, JSON.stringify({ ...local, out, options: trees })], { stdio: 'inherit' })
    expect(await once(child, 'close')).toEqual([null, 'SIGKILL'])
    await open()
    const steps: number[] = []
    const resumed = await boosting({ resume: out, onEvent: (event) => event.type === 'step' && steps.push(event.step) })
    expect(steps[0]).toBeGreaterThan(3)
    expect(resumed.predictions).toEqual(unbroken.predictions)
  })

  it('leaves no checkpoint at a site', async () => {
    await group.table('patients')
    expect(readdirSync(join(local.sites[0].dir, 'runs'))).toEqual([])
  })

  it('names a site that does not come back', async () => {
    const onEvent = (event: tutti.RunEvent) => event.type === 'checkpoint' && south[Symbol.dispose]()
    await expect(boosting({ ...saving(), timeoutMs: 500, onEvent })).rejects.toThrow(/south did not connect within/)
  })
})
