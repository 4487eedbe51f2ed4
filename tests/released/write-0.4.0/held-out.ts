/** Writes an interrupted `tutti fit` of 0.4.0 on rows from the disk, and the scores that this release gives when it resumes. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, rmSync, statSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { tidy, writeAnswers } from './folder.ts'

process.env['TUTTI_SCRATCH_ABOVE'] = '0'
const [main, out] = ['../../../dist/cli/main.js', 'interrupted/held-out']
cpSync('../0.3.0/customers.csv', 'customers.csv')
const flags = '--target stays --estimator logistic-regression --set tol=1e-9 --no-refit --workers 2 --network 100ms:100mb'
const fit = spawn(process.execPath, [main, 'fit', 'customers.csv', ...flags.split(' '), '--out', out], { stdio: 'inherit' })
while (fit.exitCode === null && !statSync(`${out}/metrics.jsonl`, { throwIfNoEntry: false })?.size) await setTimeout(10)
fit.kill('SIGINT')
await once(fit, 'exit')

cpSync(out, 'resumed', { recursive: true })
const { confusion, accuracy } = JSON.parse(String(execFileSync(process.execPath, [main, 'fit', '--resume', 'resumed', '--json'])))
for (const name of ['resumed', 'customers.csv']) rmSync(name, { recursive: true })
tidy()
writeAnswers('held-out.json', { confusion, accuracy })
