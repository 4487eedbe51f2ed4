// The side of tutti. Like peers/flower.py, it prints a line after each round, and the caller ends it.
import { data, nn, optim, train } from 'tutti'
import { accuracyOf, startGroup } from './group.ts'

const job = JSON.parse(process.argv[2])
const { table } = await startGroup(job)
const onEvent = ({ type, step }) => type === 'step' && console.log(JSON.stringify({ round: step }))
const learning = { optimizer: optim.sgd({ learningRate: job.learningRate }), globalBatchSize: job.batch, until: { steps: job.rounds } }
const { model } = await train({ data: table, model: nn.mlp([job.width, job.hidden, 2]), system: 'fl-secagg', ...learning }, { onEvent })
console.log(JSON.stringify({ accuracy: await accuracyOf(model, await data.readFile(job.test, { target: table.targetName })) }))
