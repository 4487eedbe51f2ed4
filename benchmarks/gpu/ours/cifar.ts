/** Trains ResNet-20 from files in CIFAR-10's format to a run folder. It is a script, because `tutti run --data` cannot flip and shift them. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { data, nn, optim, schedule, train } from 'tutti'
import { readCase } from '../files/case-folder.ts'
import { folderOf, sideFlags } from './side.ts'

const options = { quick: sideFlags.quick, out: { type: 'string', default: 'runs/cifar' }, steps: { type: 'string' } } as const
const { values: flags, positionals } = parseArgs({ allowPositionals: true, options })
const folder = folderOf(positionals[0], flags.quick)
const { batchSize, augmentation, command } = readCase(folder)

await train({
  model: nn.resnetCifar(20),
  data: await data.readFile(join(folder, 'train_batch.bin')),
  validation: await data.readFile(join(folder, 'test_batch.bin')),
  optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.9, weightDecay: 1e-4 }),
  schedule: schedule.cosine(),
  augmentation: augmentation!,
  globalBatchSize: batchSize,
  until: flags.steps === undefined ? { epochs: command!.epochs } : { steps: Number(flags.steps) },
  device: 'gpu',
  out: flags.out,
})
