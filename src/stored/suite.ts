/** A part of a suite. Runs cannot be converted to other targets and recipes, so a migration says how they differ from today's. */
import type { Format, Plain } from './format.ts'

/** 0.4.0 wrote version 1. */
const differencesOf1 = {
  compressors: ['topk', 'natc'],
  lacksOneWorker: true,
  lacksScalingToTarget: true,
  omitsSeeding: true,
  usesOnlyDefaults: true,
  experiments: {
    rows: {
      flaw: 'The train times of k-means leave out its seeding, which needs most of its all-reduces, so they do not show when more hosts win.',
    },
    network: {
      method:
        'Eight systems train LeNet-5 for two epochs on eight simulated workers, at 1 Gbit/s and at 100 Mbit/s. The statement is confirmed if bsp reaches 97 % later on the slower link, and a system that compresses is faster than bsp there, both by the margin of a fifth.',
      flaw: 'The verdict on compression is withdrawn, because these runs have only two compressors, and measure two defects of tutti at that time: natc sent each message to every worker, and topk lacked momentum correction.',
    },
    straggler: {
      method:
        'Eight systems of the experiment network run again at 1 Gbit/s, with one worker that is three times slower. The statement is confirmed if this delays bsp on the way to 97 %, and asp gets there sooner, both by the margin of a fifth. The final accuracy of asp must also be lower, by more than the range of the seeds. Every worker had a fixed share of the steps, so a whole run always waited for the slow one.',
    },
    memory: {
      method:
        'Five steps of k-means and boosting run on rows of half, twice and four times a memory limit of 1000 MB for each host. Two workers are threads of one host, or run on two emulated hosts. The statement is confirmed if, on the most rows that two hosts can take, one host is refused, or is slower because it reads from the disk. The page cache of this machine may hide the disk.',
    },
    scaling: {
      method:
        'Steps of ResNet-20 are forecast at 1 Gbit/s, without learning: bsp and hvd with 32 rows for each of 1 to 1,024 workers, and mpl, gpipe and pdream with 2 to 8 stages. Each seed times the operations again.',
      flaw: 'These forecasts learn nothing, and their batches grow with the workers, so they do not show that training is shorter.',
    },
    hybrid: {
      flaw: 'These runs have only one seed, so they decide nothing.',
    },
  },
}

const partFrom1 = (part: Plain): Plain => ({ ...part, differences: differencesOf1 })

/** Raise the version with every change of a target or a recipe. */
export const partFormat = {
  kind: 'tutti-suite',
  version: 2,
  migrations: [{ upTo: 1, migrate: partFrom1 }],
  fields: ['form', 'version'],
} as const satisfies Format
