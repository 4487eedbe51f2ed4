/** Keeps the finished rows of a benchmark in the cache, so that it can resume. */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { packageCommit } from '../../base/files/package-commit.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { cacheFolder } from '../../base/files/search-path.ts'
import { benchmarkFormat } from '../../stored/benchmark.ts'
import { headOf, upgraded } from '../../stored/format.ts'
import type { BenchRow } from './bench.ts'

interface Saved {
  readonly rows: readonly BenchRow[]
  readonly commits: readonly string[]
}

const nameOf = ({ case: title, unit, peerName }: BenchRow): string => [title, unit, peerName].join()

export class UnfinishedBenchmark {
  readonly file: string
  /** The rows that earlier calls have finished. */
  readonly kept: readonly BenchRow[]
  /** The commits of those calls, and of this one. */
  readonly commits: readonly string[]

  constructor(name: string) {
    this.file = join(cacheFolder(), 'bench', `${name.replaceAll(/[^\w-]+/g, '-')}.json`)
    const saved = existsSync(this.file) && upgraded<Saved>(benchmarkFormat, JSON.parse(readFileSync(this.file, 'utf8')), this.file)
    const { rows, commits }: Saved = saved || { rows: [], commits: [] }
    const own = packageCommit()
    this.kept = rows
    this.commits = own === undefined || commits.includes(own) ? commits : [...commits, own]
  }

  /** Also saves the kept rows that the benchmark has not yet returned again. */
  save(rows: readonly BenchRow[]): void {
    const later = this.kept.filter((kept) => !rows.some((each) => nameOf(each) === nameOf(kept)))
    const saved: Saved = { rows: [...rows, ...later], commits: this.commits }
    replaceFile(this.file, new TextEncoder().encode(JSON.stringify({ ...headOf(benchmarkFormat), ...saved })))
  }

  remove(): void {
    rmSync(this.file, { force: true })
  }
}
