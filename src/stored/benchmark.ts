import type { Format, Plain } from './format.ts'

/** 0.4.0 saved only the list of rows. */
const withCommits = (saved: Plain): Plain => (Array.isArray(saved) ? { rows: saved, commits: [] } : saved)

/** The finished rows of an unfinished benchmark. */
export const benchmarkFormat: Format = { kind: 'tutti-benchmark', version: 1, migrations: [{ upTo: 1, migrate: withCommits }] }

/** The result of `tutti bench`. */
export const benchReportFormat: Format = { kind: 'tutti-bench-report', version: 1 }
