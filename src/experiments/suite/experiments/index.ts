import { actors } from './actors.ts'
import { ensembles, partition } from './accuracy.ts'
import type { Experiment } from './experiment.ts'
import { faults } from './faults.ts'
import { hybrid } from './hybrid.ts'
import { memory } from './memory.ts'
import { network, straggler } from './network.ts'
import { rows } from './rows.ts'
import { scaling } from './scaling.ts'
import { sync } from './sync.ts'

/** One experiment for each statement of the surveys. */
export const experiments: readonly Experiment[] = [
  rows,
  network,
  straggler,
  memory,
  faults,
  sync,
  scaling,
  hybrid,
  ensembles,
  partition,
  actors,
]
