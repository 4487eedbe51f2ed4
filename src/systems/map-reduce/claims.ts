import { type Claim, learnedDistance } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { lan } from '../shared/claims/lan.ts'

const distance = { says: 'the counts differ by #', atMost: 0 }

export const mapReduce: Readonly<Record<string, readonly Claim[]>> = {
  'fab-mapreduce': [
    defineClaim({
      text: 'a sort that loses 200 of its 1746 workers takes only 5 % longer',
      source: 'section 5.5',
      explanation: 'The paper replaces the lost workers at once. Here, the others take over their tasks.',
      setup: 'counting the words of 1 MB, 9 mappers at 1 Gbit/s, of which one is lost halfway',
      baseline: 'the same job without a loss; starting again halfway would take 50 % longer',
      control: { name: 'a single map task, which must start again', systemOptions: { splits: 1 } },
      figures: { longer: { says: '# % longer', below: 50, atMost: 5 }, distance, lost: { says: '# worker was lost', atLeast: 1 } },
      async observe({ own, isControl }) {
        // As in the paper, a worker has about nine map tasks and two reduce tasks. A map task takes two operations.
        const trial = { fabric: 'virtual', network: lan, workers: 9, systemOptions: { splits: 81, partitions: 18 } } as const
        const lossy = await own.run({ ...trial, faults: [{ rank: isControl ? 1 : 2, kind: 'crash', afterOperations: 12 }] })
        const whole = await own.run(trial)
        const lost = lossy.ranks.filter(({ error }) => error).length
        return {
          lost,
          longer: 100 * (lossy.summary.trainSeconds / whole.summary.trainSeconds - 1),
          distance: learnedDistance(lossy, whole),
        }
      },
    }),
    defineClaim({
      text: 'backup tasks shorten a job with a straggler, such as a machine whose disk reads 1 MB/s instead of 30 MB/s',
      source: 'section 3.6',
      setup: 'counting the words of 1 MB, 2 mappers on threads, of which one is 30 times slower',
      baseline: 'the same job without backup tasks',
      control: { name: 'no backup tasks', systemOptions: { backups: false } },
      figures: { speed: { says: 'the job is # times as fast with backup tasks', above: 1 }, distance },
      async observe({ own, run }) {
        const trial = { fabric: 'threads', workers: 2, faults: [{ rank: 1, kind: 'slow', afterOperations: 1, factor: 30 }] } as const
        const backed = await own.run({ ...trial, systemOptions: { backups: true } })
        const plain = await run({ ...trial, systemOptions: { backups: false } })
        return { speed: plain.metrics.at(-1)!.time / backed.metrics.at(-1)!.time, distance: learnedDistance(backed, plain) }
      },
    }),
    {
      text: 'without backup tasks, sorting a terabyte takes 44 % longer',
      source: 'section 5.4',
      explanation: 'The figure depends on the stragglers of that cluster. A straggler of our choice could give any figure.',
    },
  ],
}
