/** Writes the folders of a group and its three sites with 0.4.0. The rows are generated, and the keys protect nothing. */
import { execFileSync } from 'node:child_process'
import { openGroup } from 'tutti'
import { formClinics, RunningSites } from '../../sites/clinics.ts'
import { fitCosts, fitPrivately } from '../programs/0.4.0/group.ts'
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
