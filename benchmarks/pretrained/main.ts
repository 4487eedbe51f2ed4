import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { data, loadPretrained, optim, summarizeRun, train } from 'tutti'
import { type BenchContext, type BenchRow, mean, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { generationRows } from './generation.ts'
import { languageStepRows, processRows } from './language-steps.ts'
import { perplexityRows } from './perplexity.ts'
import { type Bench, benchOf, compared, dataFile, install, type Measure, type Numbers, numbersOf, smolLm2 } from './sides.ts'

export { threads, versions } from './sides.ts'

const miniLm = 'sentence-transformers/all-MiniLM-L6-v2'
const allParts = ['steps', 'start', 'traffic', 'generation', 'accuracy', 'adapters', 'answers', 'ddp', 'fsdp', 'perplexity']

/** Measures fine-tuning and generation with real models. Every round is a new process. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const bench = await benchOf(context)
  const parts = process.env['TUTTI_BENCH_CASES']?.split(';') ?? (context.quick ? ['steps'] : allParts)
  if (parts.some((part) => !allParts.includes(part))) throw new Error(`bench: TUTTI_BENCH_CASES — expected some of ${allParts.join(';')}`)
  if (parts.includes('steps')) {
    yield* stepRows(bench, 'minilm', miniLm, 'MiniLM, 32 × 64 tokens')
    if (!context.quick) yield* stepRows(bench, 'resnet', 'timm/resnet18.a1_in1k', 'ResNet-18, 16 × 224² pixels')
  }
  if (parts.includes('start')) {
    yield* startRows(bench, miniLm, 'MiniLM (91 MB)')
    yield* startRows(bench, 'FacebookAI/roberta-base', 'RoBERTa (499 MB)')
  }
  if (parts.includes('traffic')) yield await trafficRow(bench)
  if (parts.includes('generation')) yield* generationRows(bench, 'distilbert/distilgpt2')
  if (parts.includes('accuracy')) yield* accuracyRows(bench)
  if (parts.includes('adapters')) yield* languageStepRows(bench)
  if (parts.includes('answers')) yield* generationRows(bench, smolLm2)
  if (parts.includes('ddp')) yield* processRows(bench, 'bsp')
  if (parts.includes('fsdp')) yield* processRows(bench, 'fsdp')
  if (parts.includes('perplexity')) yield* perplexityRows(bench)
}

const trained = { all: 'all parameters', adapters: 'adapters', head: 'frozen body' } as const

async function* stepRows(bench: Bench, name: string, model: string, title: string): AsyncGenerator<BenchRow> {
  const steps = bench.quick ? '2' : '4'
  for (const [kind, what] of Object.entries(trained)) {
    const rows: Measure[] = [
      { case: `step of ${title}, ${what}`, unit: 's CPU', of: (numbers) => numbers['stepSeconds']! },
      { case: `memory of ${title}, ${what}`, unit: 'MiB', of: (numbers) => numbers['peakBytes']! / 2 ** 20 },
    ]
    yield* compared(bench, model, rows, ['steps.mjs', name, kind, steps], ['peers/steps.py', name, kind, steps], 'PyTorch')
    if (bench.quick) return
  }
  const frozen = {
    case: `step of ${title}, frozen body against a prediction`,
    unit: 's CPU',
    of: (numbers: Numbers) => numbers['stepSeconds']!,
  }
  yield* compared(bench, model, [frozen], ['steps.mjs', name, 'head', steps], ['steps.mjs', name, 'forward', steps], "tutti's forward pass")
}

async function* startRows(bench: Bench, model: string, title: string): AsyncGenerator<BenchRow> {
  const file = dataFile(bench, 'movie-reviews-mr/mr-train.tsv.gz')
  if (file === undefined) return
  const rows: Measure[] = [
    { case: `loading ${title} and its tokenizer`, unit: 's', of: (numbers) => numbers['loadSeconds']! },
    { case: `from the start of the process to the first step of ${title}`, unit: 's', of: (numbers) => numbers['startSeconds']! },
  ]
  yield* compared(bench, model, rows, ['first-step.mjs', model, file], ['peers/first_step.py', model, file], 'transformers')
}

/** The bytes that the record of a run counts, with adapters and without. */
async function trafficRow({ signal }: Bench): Promise<BenchRow> {
  const whole = (await loadPretrained(`hf:${miniLm}`, { signal })).replaceHead(2)
  const rows = data.fromRecords([...'abcd'].map((text, row) => ({ text, label: row % 2 ? 'good' : 'bad' })))
  const sent = async (model: typeof whole): Promise<number> =>
    summarizeRun(await train({ model, data: rows, optimizer: optim.adamW(), workers: 2, until: { steps: 2 } }, { signal }))
      .bytesPerWorkerStep / 1e6
  const [ours, peer] = [await sent(whole.adapt({ rank: 8 })), await sent(whole)]
  return {
    case: 'sent by a worker in a step of MiniLM, adapters of rank 8',
    unit: 'MB',
    ours,
    peer,
    peerName: 'all parameters',
    ratio: peer / ours,
    spread: 0,
  }
}

/** The accuracy of transformers does not depend on the machine and takes half an hour, so it is measured only if this file lacks it. */
const peerAccuracies = 'results/transformers-accuracy.json'

/** Compares the mean accuracy of three seeds. */
export async function* accuracyRows(bench: Bench): AsyncGenerator<BenchRow> {
  const kept = join(bench.dir, peerAccuracies)
  const peers = (existsSync(kept) ? JSON.parse(readFileSync(kept, 'utf8')) : {}) as Record<string, Numbers>
  for (const [dataset, prefix] of Object.entries({ 'movie-reviews-mr': 'mr', 'reuters-r8': 'r8' })) {
    const title = `accuracy of MiniLM on ${dataset} after one epoch`
    const earlier = bench.kept.find((row) => row.case === title)
    if (earlier) yield earlier
    const [known, test] = ['train', 'test'].map((part) => dataFile(bench, `${dataset}/${prefix}-${part}.tsv.gz`))
    if (earlier || known === undefined || test === undefined) continue
    const [ours, theirs]: [number[], number[]] = [[], []]
    for (const seed of [1, 2, 3]) {
      bench.log(`pretrained: ${title}, seed ${seed}`)
      const job = JSON.stringify({ model: miniLm, train: known, test, seed, maxTokens: 64, batchSize: 32, learningRate: 1e-4 })
      ours.push(100 * (await numbersOf(bench, ['accuracy.mjs', job]))['accuracy']!)
      const key = `${dataset}, seed ${seed}`
      if (bench.hasPeer && peers[key] === undefined) {
        peers[key] = await numbersOf(bench, ['peers/accuracy.py', job])
        writeFileSync(kept, `${JSON.stringify(peers, undefined, 2)}\n`)
      }
      if (peers[key]) theirs.push(100 * peers[key]['accuracy']!)
    }
    const peer = theirs.length > 0 ? mean(theirs) : null
    const list = (scores: number[]): string => scores.map((score) => score.toFixed(2)).join(', ')
    const note = `seeds: ${list(ours)} against ${list(theirs) || `nothing (${install})`}`
    yield {
      case: title,
      unit: '%',
      ours: mean(ours),
      peer,
      peerName: 'transformers',
      ratio: peer && mean(ours) / peer,
      spread: relativeSpread(ours),
      note,
    }
  }
}
