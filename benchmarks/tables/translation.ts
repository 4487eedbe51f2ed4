/** Multi30k as a CSV file of the user, next to the built-in workload. Both learn from the same rows, and translate the same sentences. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { readLines } from '../../src/data/corpora/read-content.ts'
import { whereIs } from '../../dist/data/registry/load.js'

const workload = 'transformer-seq2seq/multi30k'

export async function translation({ dir, quick, signal, log }: BenchContext): Promise<BenchRow> {
  const [rows, epochs] = quick ? [1000, 2] : [10_000, 6]
  const folder = mkdtempSync(join(tmpdir(), 'tutti-translation-'))
  async function train(name: string, ...flags: string[]) {
    log(`translation: ${name}`)
    const command = ['run', ...flags, '--epochs', `${epochs}`, '--workers', '2', '--out', join(folder, name), '--json']
    const { stdout } = await promisify(execFile)(process.execPath, [join(dir, '../../dist/cli/main.js'), ...command], { signal })
    const result = JSON.parse(stdout) as { bleu: number; cpuSeconds: number; rows: number }
    if (result.rows !== rows) throw new Error(`translation: wrong split — expected ${rows} training rows, got ${result.rows}`)
    return result
  }
  try {
    // This run also fetches the files.
    const peer = await train('built-in', '--workload', workload, '--rows', `${rows}`)
    const { paths } = await whereIs('multi30k')
    const [en = [], de = [], testEn = [], testDe = []] = await Promise.all(paths.map((path) => readLines(path!, {})))
    const lines = [...csvLines(en.slice(0, rows), de), ...csvLines(testEn, testDe)]
    const file = join(folder, 'sentences.csv')
    writeFileSync(file, `en,de\n${lines.join('\n')}\n`)
    const split = `last:${((100 * testEn.length) / lines.length).toFixed(4)}%`
    const ours = await train('table', '--data', file, '--text', 'en', '--target', 'de', '--task', 'text', '--split', split)
    const note = `${rows} rows, ${epochs} epochs, ${ours.cpuSeconds.toFixed(0)} and ${peer.cpuSeconds.toFixed(0)} s of processor time`
    const scores = { ours: ours.bleu, peer: peer.bleu, ratio: ours.bleu / peer.bleu, spread: 0 }
    return { case: 'Multi30k as a CSV file', unit: 'BLEU', ...scores, peerName: workload, note }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const csvLines = (en: readonly string[], de: readonly string[]): string[] =>
  en.map((text, row) => [text, de[row]!].map((cell) => `"${cell.replaceAll('"', '""')}"`).join())
