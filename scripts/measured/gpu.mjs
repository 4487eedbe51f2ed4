// The block of benchmarks/gpu/README.md.
import { byRun, factor, number, table } from './format.mjs'
import { results } from './results.mjs'

export function gpu() {
  return results.gpu.length === 0 ? ['No result has been recorded yet.'] : byRun(results.gpu, tableOf)
}

const models = ['gpt2', 'bert', 'resnet-50', 'llama', 'mlp', 'resnet-20', 'lstm', 'clicks']
const measures = ['step', 'peak memory', 'first step', 'whole command', 'generation for 1 prompt', 'generation for 16 prompts']
const baselines = ['eager PyTorch', 'torch.compile', 'CUDA graph', 'JAX']

/** One line for each case, with a column for each baseline. @throws for a result that no GPU has measured at full size */
function tableOf(rows) {
  const { path, versions } = rows[0].report
  if (!versions.gpu || versions.sizes || versions.device)
    throw new Error(`docs-measured: ${path} is no result of a GPU — expected a run on one, without --quick (remove the file)`)
  const lines = measures.flatMap((measure) =>
    models.flatMap((model) => {
      const own = rows.filter((row) => row.case === `${model}, ${measure}`)
      if (own.length === 0) return []
      const { case: name, unit, ours } = own[0]
      const cells = baselines.map((baseline) => cellOf(own.find((row) => row.peerName === baseline)))
      return [[name, unit, ours > 0 ? number(ours) : '', ...cells, notesOf(own)]]
    }),
  )
  return table(['Case', 'Unit', 'tutti', ...baselines.map((name) => `${name} (ratio)`), 'Note'], lines)
}

function cellOf(row) {
  if (row === undefined || row.peer === null) return ''
  return row.ratio === null ? number(row.peer) : `${number(row.peer)} (${factor(row.ratio)})`
}

const notesOf = (rows) => [...new Set(rows.flatMap(({ note }) => note?.split('; ') ?? []))].join('; ').replaceAll('|', '\\|')
