import { optim } from '../../../nn/optim.ts'
import { bytesSent, type Claim, type Trial } from '../../claim.ts'
import { defineClaim, type SeededBench } from '../../define-claim.ts'
import { lan } from '../../shared/claims/lan.ts'
import { against, pointsAbove, scoredOnce, timesAsFast, timeSaved, virtualMlp } from '../../shared/claims/networks.ts'

/** Like AlexNet, this model has most of its parameters in dense layers. The link is typical of two machines in one rack. */
const trial = { ...virtualMlp, workers: 2, steps: 120, network: lan }
const counted = { setup: 'an MLP on MNIST, 2 workers', ...against('bsp'), isCounted: true }
const timed = { setup: 'an MLP on MNIST, 2 workers, 1 Gbit/s', ...against('bsp') }
const noFeedback = { name: 'no error feedback', systemOptions: { feedback: false } }

const saving = { says: '# times fewer bytes than bsp', above: 1 }
const speedUp = { says: '# times as fast', above: 1 }
const lostAtMost = (atMost: number) => ({ says: '# points less accurate', atMost })
const plainSgd = (learningRate: number) => ({ ...scoredOnce, optimizer: optim.sgd({ learningRate, momentum: 0 }) })

async function compareWithBsp({ own, run }: SeededBench, more: Trial = {}) {
  const [coded, bsp] = [await own.run({ ...trial, ...more }), await run({ ...trial, ...more, system: 'bsp', systemOptions: {} })]
  const times = { speedUp: timesAsFast(coded, bsp), saved: timeSaved(coded, bsp) }
  return { ...times, saving: bytesSent(bsp) / bytesSent(coded), lost: pointsAbove(bsp, coded) }
}

/** Simulates ResNet-110 with the system and with `bsp`. Each worker has 32 images. */
async function onResnet({ own, simulate }: SeededBench, workers: number) {
  const deep = { workload: 'resnet-110/cifar10', workers, steps: 4, options: { ...scoredOnce, globalBatchSize: 32 * workers } }
  return [await own.simulate(deep), await simulate({ ...deep, system: 'bsp' })] as const
}

const slowerThanGpus =
  'A simulated worker is far slower than a GPU, so communication is a smaller part of a step, and compression saves less.'

export const compression: Readonly<Record<string, readonly Claim[]>> = {
  bidir: [
    defineClaim({
      text: 'with error feedback in both directions, training converges like uncompressed SGD, for any compression',
      source: 'abstract',
      ...counted,
      figures: {
        saving: { ...saving, says: '# times fewer bytes than bsp with the weakest of three codecs' },
        lost: { says: '# points less accurate with the worst one', atMost: 1 },
        momentum: { says: '# points with signs and momentum, which the paper does not have' },
      },
      async observe(bench) {
        // Algorithm 1 has no momentum. The rate gives steps as long as those of the workload, which has 0.05 and a momentum of 0.9.
        const plain = { steps: 400, options: plainSgd(0.5) }
        const tried = []
        for (const codec of ['top-k', 'signs', 'levels']) tried.push(await compareWithBsp(bench, { ...plain, systemOptions: { codec } }))
        const { lost: momentum } = await compareWithBsp(bench, { steps: 400, systemOptions: { codec: 'signs' } })
        return { saving: Math.min(...tried.map((each) => each.saving)), lost: Math.max(...tried.map(({ lost }) => lost)), momentum }
      },
    }),
  ],
  natc: [
    defineClaim({
      text: 'the training time falls by 66 % for AlexNet and 26 % for ResNet-110, without loss of accuracy',
      source: 'the survey; abstract',
      explanation: slowerThanGpus,
      ...timed,
      figures: {
        saving,
        lost: lostAtMost(0.5),
        saved: { says: '# % less time', above: 0, atLeast: 66 },
        deep: { says: '# % less time for ResNet-110', above: 0, atLeast: 26 },
      },
      observe: async (bench) => ({ ...(await compareWithBsp(bench)), deep: timeSaved(...(await onResnet(bench, 2))) }),
    }),
  ],
  pwr: [
    defineClaim({
      text: 'it reaches the test accuracy of SGD in less time than uncompressed all-reduce',
      source: 'abstract',
      ...timed,
      figures: { saving, lost: lostAtMost(1), saved: { says: '# % less time', above: 0, atLeast: 25 } },
      observe: (bench) => compareWithBsp(bench, { steps: 400 }),
    }),
  ],
  qsgd: [
    defineClaim({
      text: 'ResNet-152 trains to full accuracy 1.8 times as fast as with full precision, on 16 GPUs',
      source: 'abstract',
      explanation: slowerThanGpus,
      ...timed,
      figures: { saving, lost: lostAtMost(0.5), speedUp, deep: { says: '# times for ResNet-110 on 16 workers', above: 1, atLeast: 1.8 } },
      observe: async (bench) => ({ ...(await compareWithBsp(bench)), deep: timesAsFast(...(await onResnet(bench, 16))) }),
    }),
  ],
  sign: [
    defineClaim({
      text: 'with error feedback, signs converge and generalise like SGD; without it, they may not converge',
      source: 'abstract of Karimireddy et al.',
      ...counted,
      control: noFeedback,
      figures: { saving, lost: lostAtMost(1) },
      observe: (bench) => compareWithBsp(bench, { options: plainSgd(0.1), systemOptions: { feedback: true } }),
    }),
  ],
  tern: [
    defineClaim({
      text: 'AlexNet loses no accuracy, and GoogLeNet loses less than 2 points on average',
      source: 'abstract',
      ...counted,
      figures: { saving: { ...saving, atLeast: 10 }, lost: lostAtMost(0.5) },
      observe: compareWithBsp,
    }),
  ],
  topk: [
    defineClaim({
      text: 'sparse gradients need 270 to 600 times fewer bytes, without loss of accuracy',
      source: 'abstract of Lin et al.',
      explanation:
        'This short run sends a hundredth of the gradients. Lin et al. send a thousandth, and train for many epochs. Clearing the momentum of sent values, as they do, causes about two thirds of the loss here.',
      ...counted,
      control: noFeedback,
      figures: { saving: { ...saving, atLeast: 270 }, lost: lostAtMost(1) },
      observe: (bench) => compareWithBsp(bench, { steps: 400 }),
    }),
  ],
}
