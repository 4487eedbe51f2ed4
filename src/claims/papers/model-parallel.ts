import { bytesSent, type Claim, largestDifference, type Trial } from '../claim.ts'

/** That ranks which share a network learn what one does. @param why - How it follows from the algorithm */
const asOne = (why: string, { atMost = 0, ...trial }: Trial & { readonly atMost?: number } = {}): Claim => ({
  text: `the parameters are those of one process${atMost === 0 ? ', bit for bit' : ''}`,
  source: `derived: ${why}`,
  async measure({ run }) {
    const whole = { steps: 40, ...trial }
    const off = largestDifference(await run(whole), await run({ ...whole, system: 'solo', workers: 1 }))
    return {
      baseline: 'solo',
      measured: `largest difference ${atMost === 0 ? off : off.toExponential(1)}`,
      expected: atMost === 0 ? '0' : `at most ${atMost}`,
      holds: off <= atMost,
    }
  },
})

export const modelParallel: Readonly<Record<string, readonly Claim[]>> = {
  alex2: [
    {
      text: 'where ranks meet at some layers only, communication is an acceptable part of the work',
      source: 'Section 3.2',
      async measure({ simulate }) {
        const trial = { workers: 2, steps: 4, options: { evaluateEvery: 4 } } as const
        const alone = await simulate({ ...trial, system: 'solo', workers: 1 })
        const faster = async (other: object) => alone.seconds / (await simulate({ ...trial, ...other })).seconds
        const [own, data, sums] = [await faster({}), await faster({ system: 'bsp' }), await faster({ system: 'tp' })]
        return {
          baseline: 'one rank; bsp, which sends gradients, and tp, which sums behind every second layer',
          measured: `${own.toFixed(2)} times as fast as one rank; bsp ${data.toFixed(2)}, tp ${sums.toFixed(2)}`,
          expected: 'at least 1.5 times, and faster than both',
          holds: own >= 1.5 && own > Math.max(data, sums),
        }
      },
    },
    asOne('groups of channels do not depend on each other', { steps: 5, atMost: 1e-5 }),
    {
      text: 'errors fall by 1.7 (top-1) and 1.2 (top-5) points against half as many channels on one GPU',
      source: 'Section 3.2',
    },
  ],
  mpl: [
    asOne('the same operations in the same order'),
    {
      text: 'by itself it is no faster than one rank: K ranks are busy a K-th of the time',
      source: 'derived: a layer waits for the one before it; what pipelines mend',
      async measure({ simulate }) {
        const trial = { workload: 'transformer-lm/shakespeare', steps: 20, options: { evaluateEvery: 20 } }
        const [own, alone] = [await simulate({ ...trial, workers: 4 }), await simulate({ ...trial, system: 'solo', workers: 1 })]
        const [times, busy] = [alone.seconds / own.seconds, own.busy.reduce((sum, share) => sum + share, 0) / 4]
        return {
          baseline: 'solo',
          measured: `${times.toFixed(2)} times as fast on 4 ranks, each busy ${busy.toFixed(2)} of the time`,
          expected: 'not faster; a quarter of the time, at most',
          holds: times <= 1 && busy <= 0.26,
        }
      },
    },
  ],
  ono: [
    {
      text: 'faster than data parallelism alone, and than layers on several GPUs alone',
      source: 'table 3',
      async measure({ simulate }) {
        const trial = { workload: 'seq2seq/multi30k', workers: 4, steps: 4, options: { evaluateEvery: 4 } } as const
        const own = await simulate(trial)
        const times = async (system: string) => (await simulate({ ...trial, system })).seconds / own.seconds
        const [rows, layers] = [await times('bsp'), await times('mpl')]
        return {
          baseline: 'bsp and mpl on as many ranks',
          measured: `${rows.toFixed(2)} and ${layers.toFixed(2)} times as fast`,
          expected: 'faster than both',
          holds: rows > 1 && layers > 1,
        }
      },
    },
    {
      text: '4.13 to 4.20 times as fast on 4 GPUs as on one, which has no room for batches as large',
      source: 'abstract; table 3',
      async measure({ simulate }) {
        const trial = { workload: 'seq2seq/multi30k', steps: 4, options: { evaluateEvery: 4 } } as const
        const alone = await simulate({ ...trial, system: 'solo', workers: 1 })
        const times = alone.seconds / (await simulate({ ...trial, workers: 4 })).seconds
        return {
          baseline: 'one rank, which has the same batches',
          measured: `${times.toFixed(2)} times as fast`,
          expected: 'at least 4 times',
          holds: times >= 4,
        }
      },
    },
    asOne('section 3: without input feeding the model is the same', { atMost: 1e-5 }),
  ],
  owt: [
    {
      text: 'scales significantly better than all alternatives on convolutional networks',
      source: 'abstract',
      async measure({ simulate }) {
        const trial = { workload: 'vgg-a-n/cifar10', workers: 4, steps: 4, options: { evaluateEvery: 4 } } as const
        const [own, rows, units] = [
          await simulate(trial),
          await simulate({ ...trial, system: 'bsp' }),
          await simulate({ ...trial, system: 'tp' }),
        ]
        const times = [rows, units].map(({ seconds }) => seconds / own.seconds)
        const shares = [rows, units].map(({ bytes }) => own.bytes / bytes)
        const text = (numbers: readonly number[]): string => numbers.map((number) => number.toFixed(2)).join(' and ')
        return {
          baseline: 'bsp, which shares rows alone, and tp, which shares layers alone',
          measured: `${text(times)} times as fast with ${text(shares)} of their bytes`,
          expected: 'faster than both, with at most half of the bytes of either',
          holds: Math.min(...times) > 1 && Math.max(...shares) <= 0.5,
        }
      },
    },
    asOne('section 4, scheme (a): all rows at once', { atMost: 1e-5 }),
  ],
  oyama: [
    {
      text: 'strong scaling beyond the mini-batch dimension',
      source: 'abstract',
      async measure({ simulate }) {
        const network = { latencyMs: 0.02, bandwidthBytesPerS: 1.25e9 }
        const trial = { steps: 4, network, options: { evaluateEvery: 4, globalBatchSize: 4 } } as const
        const [alone, rows] = [
          await simulate({ ...trial, system: 'solo', workers: 1 }),
          await simulate({ ...trial, system: 'bsp', workers: 4 }),
        ]
        const faster = async (workers: number) =>
          alone.seconds / (await simulate({ ...trial, workers, systemOptions: { ranksPerSample: workers / 4 } })).seconds
        const [two, four] = [await faster(8), await faster(16)]
        const most = alone.seconds / rows.seconds
        return {
          baseline: 'bsp, which has no more ranks than rows: 4 of each',
          measured: `${two.toFixed(1)} times as fast as one rank with 2 ranks a row, ${four.toFixed(1)} with 4; bsp ${most.toFixed(1)}`,
          expected: 'faster than bsp with 2 ranks a row, and faster still with 4',
          holds: two > most && four > two,
        }
      },
    },
    {
      text: 'CosmoFlow learns from much larger samples than before, with errors an order of magnitude smaller',
      source: 'abstract',
    },
    asOne('the same sums in another order', { fabric: 'virtual', workers: 4, steps: 10, rows: 64, atMost: 1e-5 }),
  ],
  p3: [
    {
      text: 'up to 7 times as fast as systems in which ranks fetch what is known of the nodes that they read',
      source: 'abstract; section 5.2, beside DGL',
      async measure({ run }) {
        const trial = {
          fabric: 'virtual',
          workers: 4,
          steps: 40,
          options: { evaluateEvery: 40 },
          network: { latencyMs: 0.2, bandwidthBytesPerS: 125e6 },
        } as const
        const [own, fetched] = [await run(trial), await run({ ...trial, system: 'plx' })]
        const times = fetched.summary.trainSeconds / own.summary.trainSeconds
        const share = bytesSent(own) / bytesSent(fetched)
        return {
          baseline: 'plx, which fetches rows of the table',
          measured: `${times.toFixed(1)} times as fast with ${share.toFixed(2)} of its bytes`,
          expected: 'at least twice as fast with fewer bytes',
          holds: times >= 2 && share < 1,
        }
      },
    },
    asOne('section 3.2: partial activations are added up before what is not linear', { atMost: 1e-5 }),
  ],
  tp: [
    {
      text: 'two all-reduces forward and two backward for each block of a transformer, which learns as on one processor',
      source: 'Section 3',
      async measure({ run }) {
        const trial = { workload: 'transformer-lm/shakespeare', rows: 2000, steps: 4, options: { globalBatchSize: 8, evaluateEvery: 4 } }
        const [own, alone] = [await run(trial), await run({ ...trial, system: 'solo', workers: 1 })]
        const sums = Object.entries(own.traffic.phases).flatMap(([phase, { operations }]) =>
          phase.startsWith('edge:') ? [operations] : [],
        )
        const [ranks, blocks] = [own.ranks.length, 4]
        const each = sums.reduce((all, operations) => all + operations, 0) / (ranks * blocks * own.summary.steps)
        const off = largestDifference(own, alone)
        return {
          baseline: 'solo on the same rows',
          measured: `${each} all-reduces a block and step; parameters differ by ${off.toExponential(1)} at most`,
          expected: '4; 1e-5',
          holds: each === 4 && off <= 1e-5,
        }
      },
    },
    { text: '76 % of linear scaling for 8.3 billion parameters on 512 GPUs', source: 'abstract' },
  ],
  yadan: [
    {
      text: 'four GPUs are fastest as two models of two: 2.2 times as fast as one',
      source: 'the experiments on four GPUs',
      async measure({ simulate }) {
        // Weights, activations and work stand to each other, and to the links, about as on four GPUs of that time.
        const network = { latencyMs: 0.02, bandwidthBytesPerS: 500e6 }
        const options = { evaluateEvery: 4, globalBatchSize: 32 }
        const trial = { workload: 'vgg-a-n/cifar10', workers: 4, steps: 4, network, options } as const
        const alone = await simulate({ ...trial, system: 'solo', workers: 1 })
        const faster = async (other: object) => alone.seconds / (await simulate({ ...trial, ...other })).seconds
        const [data, both, model] = [await faster({ system: 'bsp' }), await faster({}), await faster({ system: 'tp' })]
        return {
          baseline: 'bsp, with a model on each rank, and tp, with one for all',
          measured: `${both.toFixed(2)} times as fast as one rank; bsp ${data.toFixed(2)}, tp ${model.toFixed(2)}`,
          expected: 'at least 2 times, and faster than both',
          holds: both >= 2 && both > Math.max(data, model),
        }
      },
    },
    asOne('the same sums in another order', { fabric: 'virtual', workers: 4, atMost: 1e-5 }),
  ],
}
