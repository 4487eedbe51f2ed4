/** A training step of models that PyTorch has exported, against the same models in PyTorch. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BenchContext, BenchRow } from '../../src/experiments/bench/bench.ts'
import { type ImportedModel, importOnnx } from '../../src/nn/onnx/read.ts'
import { optim } from '../../src/nn/optim.ts'
import { parameterLength } from '../../src/nn/parameter.ts'
import type { ModelCase } from './cases.ts'
import { compareParameters, compareWith, startTorch } from './peers.ts'
import { prepareStep } from './training-step.ts'

export const threads = 'as each row says, the same on both sides'

type ImportedCase = Omit<ModelCase, 'model'>

const common = { loss: 'cross-entropy', optimizer: optim.adam({ learningRate: 1e-3 }), batchSize: 4, iterations: 1 } as const

const cases: readonly ImportedCase[] = [
  { ...common, name: 'unet-group-norm', loss: 'mean-squared-error', classes: 1 },
  { ...common, name: 'convnext-tiny', classes: 1000 },
  { ...common, name: 'llama-6x512', ids: 16_000, classes: 16_000 },
]

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const only = process.env['TUTTI_BENCH_MODELS']?.split(',')
  const folder = mkdtempSync(join(tmpdir(), 'tutti-imported-'))
  try {
    for (const each of cases)
      if (only?.includes(each.name) ?? (!context.quick || each === cases[0])) yield* stepRows(each, join(folder, 'model.onnx'), context)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function* stepRows(each: ImportedCase, file: string, context: BenchContext): AsyncGenerator<BenchRow> {
  let imported: ImportedModel | undefined
  for (const intraOpThreads of [1, 2]) {
    const title = `imported ${each.name}, ${intraOpThreads} thr`
    context.log(`models: ${title}`)
    const torch = await startTorch(each.name, context, intraOpThreads, imported ? [] : ['export', file])
    if ('missing' in torch) return context.log(`models: ${each.name} is left out, because ${torch.missing}`)
    try {
      imported ??= importOnnx(readFileSync(file))
      const { model, values } = imported
      const trained = model.parameters.filter(({ update }) => update !== 'nothing')
      await compareParameters(
        each.name,
        trained.reduce((sum, spec) => sum + parameterLength(spec), 0),
        torch,
      )
      await using ours = await prepareStep({ ...each, model: () => model }, { driver: 'auto', intraOpThreads, values })
      const result = await compareWith(torch, ours, { ours: 1, peer: 1, rounds: context.rounds ?? (context.quick ? 3 : 9) })
      yield { case: title, unit: 'ms/step', peerName: 'PyTorch', ...result }
    } finally {
      await torch.close()
    }
  }
}
