import type { AddCommand } from '../../terminal/context.ts'
import type { Check } from './check.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { formatFacts } from '../../terminal/table.ts'

const marks: Readonly<Record<Check['status'], string>> = { ok: '✓', missing: '–', problem: '✗' }

/** `tutti doctor` checks the installation, and shows how to fix it. */
export const addDoctor: AddCommand = (program, { output, endWith }) => {
  program
    .command('doctor')
    .summary('check the installation, and show how to fix it')
    .description(
      'Checks the processor, memory, native libraries, MPI, datasets and tools. ✓ works, – is optional and missing, ✗ is required and missing (exit code 1).',
    )
    .option('--json', 'print one JSON document')
    .action(async () => {
      const checks = await allChecks()
      const ok = checks.every((check) => check.status !== 'problem')
      output.result({ ok, checks }, () => formatChecks(checks))
      if (!ok) endWith(exitCodes.failed)
    })
}

/** Runs all checks, in the order in which they are shown. They are imported here, so that other commands start faster. */
async function allChecks(): Promise<Check[]> {
  return [
    ...(await import('./machine-checks.ts')).machineChecks(),
    ...(await (await import('./native-checks.ts')).nativeChecks()),
    ...(await (await import('./package-checks.ts')).packageChecks()),
    await (await import('./data-check.ts')).dataCheck(),
    ...(await import('./tool-checks.ts')).toolChecks(),
  ]
}

function formatChecks(checks: readonly Check[]): string {
  const facts = formatFacts(checks.map((check) => [`${marks[check.status]} ${check.name}`, check.detail]))
  const repairs = checks.filter((check) => check.mend !== undefined).map((check) => [check.name, check.mend!] as const)
  return repairs.length === 0 ? facts : `${facts}\n\nTo fix it:\n${formatFacts(repairs)}`
}
