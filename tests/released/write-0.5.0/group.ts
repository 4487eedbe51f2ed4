/** Writes a group and its three sites with 0.5.0, with approvals, a spent budget and an interrupted fit. The keys protect nothing. */
import { execFileSync } from 'node:child_process'
import { openGroup, type RunEvent } from 'tutti'
import { formClinics, RunningSites } from '../../sites/clinics.ts'
import { fitCosts, fitPrivately } from '../programs/0.4.0/group.ts'
import { fitNetwork } from '../programs/0.4.0/group-run.ts'
import { main, tutti } from '../record.ts'
import { folder, tidy, writeAnswers } from './folder.ts'

const ranges = {
  age: [20, 80],
  weight: [50, 100],
  pressure: [95, 155],
  sugar: [4, 8],
  cost: [0, 10],
  smoker: ['never', 'smokes'],
  town: ['Aach', 'Bonn', 'Celle', 'Daun'],
  stroke: ['no', 'yes'],
}

const local = await formClinics(`${folder}group`, [120, 110, 100], { approve: true, leastRows: 80, leastCount: 5 })

/** Lets the owner approve the request that a note of the coordinator names. */
function approve(note: string): void {
  const [, name, id] = /^waiting for (\w+): its owner must approve the request (\w+)/.exec(note) ?? []
  const site = local.sites.find((each) => each.name === name)
  if (site) execFileSync(process.execPath, [main, 'site', 'approve', id], { env: { ...process.env, TUTTI_HOME: site.home } })
}

const answers: Record<string, unknown> = {}
{
  await using group = await openGroup(local.name, { home: local.home, onNote: approve })
  await using sites = new RunningSites(local)
  answers['coefficients'] = await fitCosts(group)
  const stop = new AbortController()
  function onEvent(event: RunEvent): void {
    if (event.type === 'waiting') approve(event.message)
    if (event.type === 'step') stop.abort()
  }
  await fitNetwork(group, { out: 'group/run', signal: stop.signal, onEvent }).catch((error: unknown) => {
    if (!stop.signal.aborted) throw error
  })
  for (const rank of local.sites.keys())
    sites.rules(rank, (rules) => {
      rules.epsilon = 3
      rules.tables.patients.ranges = ranges
    })
  await fitPrivately(group)
}

process.env['TUTTI_HOME'] = local.home
answers['group'] = await tutti('group show --json', folder)
process.env['TUTTI_HOME'] = local.sites[0].home
answers['site'] = await tutti('site show --json', folder)
writeAnswers('group/answers.json', answers)
tidy()
