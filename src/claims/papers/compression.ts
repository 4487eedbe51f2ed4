import { optim } from '../../nn/optim.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, type Trial } from '../claim.ts'

/** Like AlexNet, most of its parameters are in dense layers; links as between two machines of a common rack. */
const trial: Trial = {
  workload: 'mlp/mnist',
  fabric: 'virtual',
  workers: 2,
  steps: 120,
  network: { latencyMs: 0.2, bandwidthBytesPerS: 125e6 },
}

/** What a system takes of the bytes and the time of plain sums on the same rows, and how accurate both are. */
interface BesideBsp {
  readonly share: number
  readonly time: number
  readonly own: number
  readonly full: number
  /** `0.28 of the bytes, 0.55 of the time; accuracy 0.927 against 0.927` */
  readonly measured: string
}

async function besideBsp({ run }: Pick<ClaimBench, 'run'>, more: Trial = {}): Promise<BesideBsp> {
  const { system: _, systemOptions: __, ...shared } = more
  const [coded, plain] = [await run({ ...trial, ...more }), await run({ ...trial, ...shared, system: 'bsp' })]
  const [share, time] = [bytesSent(coded) / bytesSent(plain), coded.summary.trainSeconds / plain.summary.trainSeconds]
  const [own, full] = [finalScore(coded), finalScore(plain)]
  const measured = `${share.toFixed(3)} of the bytes, ${time.toFixed(2)} of the time; accuracy ${own.toFixed(3)} against ${full.toFixed(3)}`
  return { share, time, own, full, measured }
}

export const compression: Readonly<Record<string, readonly Claim[]>> = {
  bidir: [
    {
      text: 'as accurate as without compression, whatever the compression, biased or not',
      source: 'abstract; section 4',
      async measure(bench) {
        const tried = []
        for (const codec of ['top-k', 'signs', 'levels']) tried.push(await besideBsp(bench, { steps: 400, systemOptions: { codec } }))
        return {
          baseline: 'bsp on the same rows',
          measured: `accuracy ${tried.map(({ own }) => own.toFixed(3)).join(', ')} with top-k, signs, levels, against ${tried[0].full.toFixed(3)}`,
          expected: 'at most .01 lower each',
          holds: tried.every(({ own, full }) => own >= full - 0.01),
        }
      },
    },
  ],
  natc: [
    {
      text: 'training time down by 66 % for AlexNet and 26 % for ResNet-110, without loss of accuracy',
      source: 'abstract; section 5',
      async measure(bench) {
        const { share, time, own, full, measured } = await besideBsp(bench)
        return {
          baseline: 'bsp on the same rows',
          measured,
          expected: 'at most 0.3 of the bytes and 0.74 of the time, accuracy at most .005 lower',
          holds: share <= 0.3 && time <= 0.74 && own >= full - 0.005,
        }
      },
    },
  ],
  pwr: [
    {
      text: 'trains in less time than plain sums, to the same accuracy',
      source: 'abstract; section 5',
      async measure(bench) {
        const { time, own, full, measured } = await besideBsp(bench, { steps: 400 })
        return {
          baseline: 'bsp on the same rows',
          measured,
          expected: 'at most 0.75 of the time, accuracy at most .01 lower',
          holds: time <= 0.75 && own >= full - 0.01,
        }
      },
    },
  ],
  qsgd: [
    {
      text: 'ResNet-152 trained to full accuracy 1.8 times as fast as with full precision, on 16 GPUs',
      source: 'abstract',
      async measure(bench) {
        const { time, own, full, measured } = await besideBsp(bench)
        return {
          baseline: 'bsp on the same rows',
          measured,
          expected: 'at most 1/1.8 of the time, accuracy at most .005 lower',
          holds: time <= 1 / 1.8 && own >= full - 0.005,
        }
      },
    },
  ],
  sign: [
    {
      text: 'signs with memory generalise as SGD does, at the rate of SGD; without memory they need not get there',
      source: 'abstract of Karimireddy et al.; section 6',
      async measure(bench) {
        const options = { optimizer: optim.sgd({ learningRate: 0.1 }) }
        const [feedback, without] = [
          await besideBsp(bench, { options, systemOptions: { feedback: true } }),
          await besideBsp(bench, { options, systemOptions: { feedback: false } }),
        ]
        return {
          baseline: 'bsp on the same rows; signs without memory; all without momentum',
          measured: `${feedback.measured}; without memory ${without.own.toFixed(3)}`,
          expected: 'at most .01 lower than bsp, above signs without memory',
          holds: feedback.own >= feedback.full - 0.01 && feedback.own > without.own,
        }
      },
    },
  ],
  tern: [
    {
      text: 'AlexNet loses no accuracy, GoogLeNet less than 2 points on average',
      source: 'abstract',
      async measure(bench) {
        const { share, own, full, measured } = await besideBsp(bench)
        return {
          baseline: 'bsp on the same rows',
          measured,
          expected: 'less than .02 lower, with at most a tenth of the bytes',
          holds: own > full - 0.02 && share <= 0.1,
        }
      },
    },
  ],
  topk: [
    {
      text: 'with memory a few of the gradients are enough: as accurate, with far fewer bytes',
      source: 'abstracts of both; Lin et al. send 270 to 600 times fewer bytes',
      async measure(bench) {
        const few = { steps: 400 }
        const own = await besideBsp(bench, few)
        const without = await besideBsp(bench, { ...few, systemOptions: { feedback: false } })
        return {
          baseline: 'bsp on the same rows; the same without memory',
          measured: `${own.measured}; without memory ${without.own.toFixed(3)}`,
          expected: 'at most .01 lower than bsp with at most 0.05 of the bytes; without memory lower',
          holds: own.own >= own.full - 0.01 && own.share <= 0.05 && without.own < own.own,
        }
      },
    },
  ],
}
