import { groupBy } from '../../../base/group-by.ts'
import type { MeasuredClaim } from '../../../experiments/measure-claims.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { claimFacts, claimLabel, outcomeText } from '../../../experiments/claim-text.ts'
import { ClaimsTable } from './claims-table.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { formatSeconds } from '../../../base/text/format.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { measuredClaims } from './measured-claims.ts'
import { formatFacts } from '../../terminal/table.ts'
import { systemNamed } from '../../options/user-system.ts'

/** `tutti claims [id …]` checks the claims of the papers on this machine. */
export const addClaims: AddCommand = (program, { output, interrupts, endWith }) => {
  program
    .command('claims')
    .summary('check the claims of the papers')
    .description(
      'Checks the claims of a system’s paper at the scale of this machine. Prints what was tested, the statement of the paper, and ' +
        'whether it was reproduced. Without an id, checks every system, which takes hours. Ctrl-C stops at once and prints the results so far.',
    )
    .addArgument(pathArgument('input', '[id...]', 'ids such as natc, or your own files'))
    .addOption(pathOption('report', '--out <file>', 'also write a Markdown table; existing rows of other systems are kept'))
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExamples:\n  tutti claims gpipe\n  tutti claims natc detsgrad --json\n  tutti claims --out claims.md')
    .action(async (ids: readonly string[], { out }: { readonly out?: string }) => {
      const chosen = await systemsOf(ids)
      const table = out === undefined ? undefined : new ClaimsTable(out)
      using stop = interrupts().listen('the results so far')
      const started = performance.now()
      const total = chosen.reduce((sum, { claims }) => sum + claims.length, 0)
      const all: MeasuredClaim[] = []
      const onTrial = (what: string): void => {
        output.note(`[${all.length + 1}/${total}] ${formatSeconds(Math.round((performance.now() - started) / 1000))}  ${what}`)
      }
      try {
        for (const [index, system] of chosen.entries()) {
          const own: MeasuredClaim[] = []
          for await (const claim of measuredClaims(ids[index] ?? system.id, { signal: stop.signal, onTrial })) {
            own.push(claim)
            all.push(claim)
            output.print(`${formatClaim(claim)}\n`)
          }
          table?.write(system.id, own)
        }
      } catch (error) {
        if (!stop.signal.aborted || all.length === 0) throw error
      }
      output.result(all, () => (total > 0 ? summaryOf(all) : `${chosen.map(({ id }) => id).join(', ')}: no claims are stated`))
      stop.signal.throwIfAborted()
      if (all.some(({ outcome }) => outcome === 'broken')) endWith(exitCodes.failed)
    })
}

async function systemsOf(ids: readonly string[]): Promise<readonly AnySystem[]> {
  if (ids.length === 0) return Object.values((await import('../../../systems/index.ts')).systems)
  return Promise.all(ids.map(systemNamed))
}

/** Counts the outcomes, and names the systems that need a look: `not reproduced  1 (hvd)`. */
function summaryOf(claims: readonly MeasuredClaim[]): string {
  const counts = groupBy(claims, outcomeText).map((found) => {
    const names = new Set(found.filter(({ outcome }) => outcome !== 'holds').map(({ system }) => system))
    return [outcomeText(found[0]), `${found.length}${names.size > 0 ? ` (${[...names].join(', ')})` : ''}`] as const
  })
  return formatFacts(counts)
}

function formatClaim(result: MeasuredClaim): string {
  const tested = result.measured === undefined ? [] : [[result.basis === 'simulated' ? 'simulated' : 'tested', result.measured] as const]
  return `${result.system}: ${claimLabel(result)}\n${formatFacts([...tested, ...claimFacts(result)])}`
}
