/** Each check returns its finding, or throws. The slowest come first. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { workloads } from 'tutti'
import { commandPredictsAlike, fractionsIn, predictsAlike, type Train, trainsAlike } from './compare.ts'
import { type Folder, tuttiScript } from './folder.ts'
import { standInFor, writeBert, writeChats, writeLlama, writePhotos, writeReviews, writeTable } from './made-up.ts'
import { limits } from './operators.ts'

type Check = (folder: Folder) => Promise<string>

const script = (name: string): string => join(import.meta.dirname, name)

const command =
  (folder: Folder, line: string): Train =>
  (flags) =>
    folder.tutti(`run ${line} ${flags}`)

/** The command runs if this machine has the dataset. Otherwise `runWorkload` gets made-up rows. */
function workload(id: string, steps: number): Check {
  return async (folder) => {
    const isMadeUp = (await standInFor(workloads[id].data)) !== undefined
    const train: Train = isMadeUp ? (flags) => folder.result(script('workload.ts'), `${id} ${flags}`) : command(folder, `--workload ${id}`)
    const trained = await trainsAlike(folder, train, steps)
    const predicted = await predictsAlike((device) => folder.result(script('workload.ts'), `${id} --predict gpu --device ${device}`))
    return `${trained}; ${predicted}${isMadeUp ? '; made-up rows' : ''}`
  }
}

function operators(precision: keyof typeof limits, parts: number): Check {
  return async (folder) => {
    const run = (_: unknown, part: number) =>
      folder.result<{ cases: number; errors: [string, number | null][] }>(script('operators.ts'), `${precision} ${part} ${parts}`)
    const results = await Promise.all(Array.from({ length: parts }, run))
    const errors = results.flatMap((result) => result.errors).map(([title, error]) => ({ title, error: error ?? Number.POSITIVE_INFINITY }))
    const worst = errors.reduce((a, b) => (b.error > a.error ? b : a))
    assert(worst.error <= limits[precision], `error ${worst.error.toExponential(0)} in ${worst.title}`)
    return `${results.reduce((sum, { cases }) => sum + cases, 0)} cases; largest error ${worst.error.toExponential(0)}`
  }
}

/** @param onGpu - Flags that only the runs on the GPU get */
function table(flags: string, onGpu = ''): Check {
  return async (folder) => {
    writeTable(folder.at('rows.csv'), 4000)
    const trained = await trainsAlike(folder, command(folder, `--data rows.csv --target buys${flags}`), 200, onGpu)
    return `${trained}; ${await commandPredictsAlike(folder, 'predict gpu rows.csv')}`
  }
}

async function photos(folder: Folder): Promise<string> {
  await writePhotos(folder.at('photos'))
  const trained = await trainsAlike(folder, command(folder, '--data photos --model cnn'), 60)
  return `${trained}; ${await commandPredictsAlike(folder, 'predict gpu photos')}`
}

function trainLlama(folder: Folder, flags = '', onGpu = ''): Promise<string> {
  writeLlama(folder.at('llama'))
  writeChats(folder.at('train.jsonl'))
  return trainsAlike(folder, command(folder, `--data train.jsonl --model llama --adapt 8${flags}`), 100, onGpu)
}

async function llama(folder: Folder): Promise<string> {
  const trained = await trainLlama(folder)
  type Texts = { readonly predictions: readonly unknown[] }
  const generate = (device: string) => folder.tutti<Texts>(`predict gpu train.jsonl --tokens 8 --seed 1 --device ${device}`)
  const evaluate = async (device: string) => [
    (await folder.tutti<{ perplexity: number }>(`evaluate gpu train.jsonl --device ${device}`)).perplexity,
  ]
  const [gpu, cpu, scored] = await Promise.all([generate('gpu'), generate('cpu'), predictsAlike(evaluate)])
  const equal = cpu.predictions.filter((text, row) => JSON.stringify(text) === JSON.stringify(gpu.predictions[row])).length
  const finding = `${equal} of ${cpu.predictions.length} texts equal`
  // Rounding decides a draw that falls between two tokens.
  assert(equal >= 0.98 * cpu.predictions.length && equal > 0, finding)
  return `${trained}; ${finding}; ${scored.replace('predictions', 'perplexity')}`
}

async function encoder(folder: Folder): Promise<string> {
  writeBert(folder.at('bert'))
  writeReviews(folder.at('reviews.csv'))
  const trained = await trainsAlike(
    folder,
    command(folder, '--data reviews.csv --target label --text text --model bert --learning-rate 0.002'),
    100,
  )
  return `${trained}; ${await commandPredictsAlike(folder, 'predict gpu reviews.csv')}`
}

async function embedAndServe(folder: Folder): Promise<string> {
  writeBert(folder.at('bert'), 'BertModel')
  writeReviews(folder.at('reviews.csv'))
  await folder.tutti(
    'fit reviews.csv --target label --estimator logistic-regression --embed bert --embed-columns text --device gpu --out gpu',
  )
  return await predictsAlike(async (device) => {
    using server = folder.start(tuttiScript, `serve gpu --port 0 --device ${device} --json`)
    server.stderr.resume()
    const [line] = await Promise.race([
      once(createInterface(server.stdout), 'line'),
      once(server, 'close').then(() => assert.fail('serve has ended')),
    ])
    const body = JSON.stringify([{ text: ' a b c' }, { text: ' zz d e f g' }])
    const answer = await fetch(new URL('/predict', JSON.parse(line).url), { method: 'POST', body })
    return fractionsIn((await answer.json()).predictions)
  })
}

/** Two processes, which may share one GPU. */
function withNccl(system: string): Check {
  return async (folder) => {
    writeTable(folder.at('rows.csv'), 100)
    const line = 'run --data rows.csv --target buys --model mlp:8 --steps 1 --device gpu --out small'
    const { device } = await folder.tutti<{ device: { isSoftware: boolean } }>(line)
    if (device.isSoftware) return 'left out, because a software device has no NCCL'
    return await table(` --model mlp:64,64 --system ${system} --workers 2 --fabric mpi`, ' --exchange device')(folder)
  }
}

/** The activations of this batch need 800 GB. */
async function fullDevice(folder: Folder): Promise<string> {
  writeTable(folder.at('rows.csv'), 300_000)
  const { device } = await folder.tutti<{ device: { isSoftware: boolean } }>(
    'run --data rows.csv --target buys --model mlp:8 --steps 1 --device gpu --out small',
  )
  if (device.isSoftware) return 'left out, because a software device would use the memory of the host'
  const line = 'run --data rows.csv --target buys --model mlp:1000000,1 --global-batch-size 200000 --steps 1 --device gpu --out large'
  const { stderr, hasFailed, lastLine } = await folder.attempt(tuttiScript, line)
  assert(hasFailed && /the memory of the device is full.*--micro-batches/.test(stderr) && !/^\s+at /m.test(stderr), lastLine)
  assert(!existsSync(folder.at('large/model.onnx')))
  return 'one line with the fix'
}

export const checks: Readonly<Record<string, Check>> = {
  'resnet-20/cifar10': workload('resnet-20/cifar10', 240),
  'transformer-lm/shakespeare': workload('transformer-lm/shakespeare', 200),
  'lstm-lm/ptb': workload('lstm-lm/ptb', 150),
  'lenet-5/mnist': workload('lenet-5/mnist', 300),
  'wide-ctr-dnn/ctr': workload('wide-ctr-dnn/ctr', 300),
  'Llama with adapters': llama,
  'Llama, recomputed on two workers': (folder) => trainLlama(folder, ' --workers 2', ' --recompute'),
  'BERT with dropout': encoder,
  photos,
  table: table(''),
  'table in a pipeline': table(' --model mlp:64,64 --system gpipe --workers 2'),
  ...Object.fromEntries(['hvd', 'diloco', 'fsdp', 'tp', 'gpipe'].map((system) => [`${system} with NCCL`, withNccl(system)])),
  'embed and serve': embedAndServe,
  'operators in float32': operators('float32', 4),
  'operators in tf32': operators('tf32', 1),
  'operators in bfloat16': operators('bfloat16', 1),
  'a full device': fullDevice,
}
