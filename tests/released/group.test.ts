/** The group and the sites that a release set up keep their keys, their trust, their rules, their approvals and their spent budget. */
import { chmodSync, cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { type Group, openGroup } from '../../dist/index.js'
import { freePort } from '../../dist/sites/local-group.js'
import { answer, questionsIn, shortId } from '../../dist/sites/site/approvals.js'
import { tutti } from '../cli/run-command.ts'
import { edit, RunningSites } from '../sites/clinics.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { fitCosts, fitPrivately } from './programs/0.4.0/group.ts'
import { fitNetwork } from './programs/0.4.0/group-run.ts'

async function printed(home: string, ...args: string[]): Promise<string> {
  vi.stubEnv('TUTTI_HOME', home)
  const { exitCode, stdout, stderr } = await tutti(...args).finally(vi.unstubAllEnvs)
  expect(exitCode, stderr).toBe(0)
  return stdout
}

describe.each(['0.4.0', '0.5.0'])('%s', (release) => {
  const answers = JSON.parse(readFileSync(new URL(`./${release}/group/answers.json`, import.meta.url), 'utf8'))
  const root = tempFolder('released')
  const member = (name: string, home: string, kind: string) => ({ name, home: join(root, home), dir: join(root, home, kind, 'demo') })
  const coordinator = member('demo', 'coordinator', 'groups')
  const sites = ['north', 'east', 'south'].map((name, rank) => member(name, `site-${rank}`, 'sites'))

  cpSync(new URL(`./${release}/group`, import.meta.url), root, { recursive: true })
  // Git does not keep this mode.
  for (const { dir } of [coordinator, ...sites]) chmodSync(join(dir, 'secrets.json'), 0o600)
  for (const { home, dir } of sites)
    edit(join(dir, 'rules.json'), ({ tables }) => Object.assign(tables.patients, { file: join(home, 'patients.csv') }))

  it('the commands show what the release showed', async () => {
    const [{ home, dir }] = sites
    answers.site.rules.tables.patients.file = join(home, 'patients.csv')
    expect(JSON.parse(await printed(coordinator.home, 'group', 'show', '--json'))).toEqual(like(answers.group))
    expect(JSON.parse(await printed(home, 'site', 'show', '--json'))).toEqual(like({ ...answers.site, dir }))
    expect(await printed(home, 'site', 'log')).toContain('the owner has approved: train a linear model')
  })

  describe('the running sites', slow, () => {
    let group: Group
    let running: RunningSites
    let onNote: (text: string) => void = () => {}

    beforeAll(async () => {
      // The recorded port may be in use.
      const listen = `127.0.0.1:${await freePort()}`
      const url = `wss://${listen}`
      edit(join(coordinator.dir, 'group.json'), (state) => Object.assign(state, { listen, contact: { ...state.contact, url } }))
      for (const { dir } of sites) edit(join(dir, 'site.json'), ({ contact }) => Object.assign(contact, { url }))
      group = await openGroup('demo', { home: coordinator.home, onNote: (text) => onNote(text) })
      running = new RunningSites({ ...coordinator, sites, fingerprint: answers.site.trusted })
    })
    afterAll(async () => {
      await running[Symbol.asyncDispose]()
      await group.close()
    })

    /** Runs a job with another budget, and fails at once if a site asks its owner about anything, except for words in 0.4.0, which did not show them. */
    function withBudget<Result>(epsilon: number | null, job: (group: Group) => Promise<Result>): Promise<Result> {
      for (const rank of sites.keys()) running.rules(rank, (rules) => Object.assign(rules, { epsilon }))
      return new Promise((resolve, reject) => {
        onNote = () => {
          for (const { dir } of sites)
            for (const question of questionsIn(dir, 'open'))
              if (release === '0.4.0' && question.text.startsWith('tell the group')) answer(dir, shortId(question), true)
              else reject(new Error(question.text))
        }
        job(group).then(resolve, reject)
      })
    }

    it('refuse what their rules and their spent budget forbid', async () => {
      await expect(fitCosts(group)).rejects.toThrow('differential privacy')
      await expect(fitPrivately(group)).rejects.toThrow(/budget is 3\b.* from 2\.9/)
    })

    it('fit the same model without asking again', async () => {
      expect(await withBudget(null, fitCosts)).toEqual(like(answers.coefficients))
    })

    it('add an approved private run to their ledger', async () => {
      await withBudget(10, fitPrivately)
      const { spentEpsilon } = JSON.parse(await printed(sites[0].home, 'site', 'show', '--json'))
      expect(spentEpsilon).toBeGreaterThan(1.2 * answers.site.spentEpsilon)
    })

    it('resume a network with the defaults that it began with', async () => {
      if (release === '0.4.0') cpSync(new URL('./0.4.0/group-run', import.meta.url), root, { recursive: true })
      for (const rank of sites.keys()) running.rules(rank, (rules) => Object.assign(rules, { approve: false, epsilon: null }))
      await fitNetwork(group, { resume: join(root, 'run') })
      expect(running.notes[0].at(-1)).toMatch(/^request: train a network .* from step \d+$/)
    })
  })
})
