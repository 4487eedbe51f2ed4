import { Option } from 'commander'
import { ConfigError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { parsePorts } from '../../../fabric/hosts/ports.ts'
import { namedHosts } from '../../../fabric/mpi/named-hosts.ts'
import { parseHosts } from '../../options/parse-experiment.ts'
import { argument, repeatable } from '../../terminal/parse.ts'
import type { AddCommand } from '../../terminal/context.ts'
import type { Check } from './check.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { formatFacts } from '../../terminal/table.ts'

interface DoctorFlags {
  readonly hosts?: readonly string[]
  readonly ports?: string
  readonly kit: boolean
  readonly mpirunArg?: readonly string[]
  readonly removeKits?: true
}

const marks: Readonly<Record<Check['status'], string>> = { ok: '✓', missing: '–', problem: '✗' }

/** `tutti doctor` checks the installation, and shows how to fix it. */
export const addDoctor: AddCommand = (program, { output, endWith, interrupts }) => {
  program
    .command('doctor')
    .summary('check the installation, and show how to fix it')
    .description(
      'Checks the processor, memory, native libraries, MPI, datasets and tools. ✓ works, – is optional and missing, ✗ is required and missing (exit code 1). ' +
        'With --hosts, it checks the logins, installations and network of those hosts instead, and sends them what they lack, as a run does.',
    )
    .option('--hosts <a,b>', 'the hosts to check, as for a run', argument(parseHosts))
    .option('--ports <first-last>', 'the ports that a firewall leaves open between the hosts, such as 50000-50100')
    .option('--no-kit', 'send nothing to the hosts')
    .option('--mpirun-arg <arg>', 'extra arguments for mpirun, as for a run; may be repeated', repeatable(String))
    .addOption(
      new Option('--remove-kits', 'remove what tutti has sent to the hosts, and its copy on this machine').conflicts(['ports', 'kit']),
    )
    .option('--json', 'print one JSON document')
    .action(async (flags: DoctorFlags) => {
      using stop = interrupts()
      const checks = (await checksOfHosts(flags, () => stop.listen().signal)) ?? (await allChecks())
      const ok = checks.every((check) => check.status !== 'problem')
      output.result({ ok, checks }, () => formatChecks(checks))
      if (!ok) endWith(exitCodes.failed)
    })
}

/** @returns undefined if the flags name no hosts, and remove nothing */
async function checksOfHosts(flags: DoctorFlags, listen: () => AbortSignal): Promise<Check[] | undefined> {
  const { hosts, ports, kit, mpirunArg: mpirunArgs = [], removeKits } = flags
  const names = namedHosts(hosts, mpirunArgs, {})
  if (names.length === 0 && (ports !== undefined || !kit || mpirunArgs.length > 0))
    throw new ConfigError('doctor: --ports, --no-kit and --mpirun-arg need hosts — expected --hosts a,b, got none')
  if (names.length === 0 && !removeKits) return undefined
  if (ports !== undefined) parsePorts(ports)
  const { hostChecks, removalChecks } = await import('./host-checks.ts')
  return (removeKits ? removalChecks : hostChecks)(names, present({ ports, kit, mpirunArgs }), listen())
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
