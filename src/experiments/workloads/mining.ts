/** Workloads for association rules, and for the systems on MapReduce that learn no model. */
import { statisticWorkloads } from './workload.ts'

export const miningWorkloads = statisticWorkloads([
  {
    id: 'itemsets/quest',
    title: 'frequent itemsets in 100,000 generated baskets (T10.I4.D100K)',
    data: 'quest',
    defaultSystems: ['ar-pfp', 'ar-count'],
    maxSteps: 30,
    systemOptions: { minSupport: 0.005 },
    quickTest: { rows: 600, steps: 30, score: 500, systemOptions: { minSupport: 0.01 } },
    scoring: { none: 'the result is an exact computation and no model' },
    source: 'Agrawal, Srikant 1994',
  },
  {
    id: 'word-count/shakespeare',
    title: "the count of each word in 1 MB of Shakespeare's plays",
    data: 'shakespeare-text',
    defaultSystems: ['fab-mapreduce', 'fab-mapreduce'],
    maxSteps: 100,
    quickTest: { rows: 100, steps: 10, score: 400, systemOptions: { splits: 4, jobBytes: 2000 } },
    scoring: { none: 'the result is an exact computation and no model' },
    source: 'Dean, Ghemawat 2004',
  },
  {
    id: 'similar/profiles',
    title: 'the 10 best of 1,000 jobs for 4,000 applicants, by their generated skills',
    data: 'profiles',
    dataOptions: { rows: 5000, testRows: 0 },
    defaultSystems: ['rec-cosine-mr', 'rec-cosine-mr'],
    maxSteps: 100,
    systemOptions: { jobs: 1000 },
    quickTest: { rows: 150, steps: 10, score: 0.15, systemOptions: { jobs: 90, count: 2, batch: 20 } },
    scoring: { none: 'the result is an exact computation and no model' },
    source: 'Dicky, Erwin, Ipung 2021',
  },
])
