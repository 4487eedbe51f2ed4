// Trains LeNet-5 until it is stopped, and prints its steps as peers/train.py does: `node train.mjs OPTIONS`, with the options as JSON.
import { runWorkload } from 'tutti'

const options = { system: 'bsp', fabric: 'mpi', until: { epochs: 1000 }, train: { globalBatchSize: 96 }, ...JSON.parse(process.argv[2]) }
let state = { start: 0, workers: options.workers }
await runWorkload('lenet-5/mnist', options, {
  onEvent(event) {
    if (event.type === 'restarted') state = { start: event.step, workers: event.workers, repeatedSteps: event.repeatedSteps }
    if (event.type === 'step') console.log(JSON.stringify({ step: event.step, ...state }))
  },
})
