import type { CommandContext } from '../../terminal/context.ts'
import type { ExplainCommandFlags } from './explain.ts'
import { basename } from 'node:path'
import { counted } from '../../../base/text/format.ts'
import { dependenceText, importanceText, methodText, rowText } from './wording.ts'
import { explainSaved, openOutput } from '../../../workflows/explain/explain-saved.ts'
import { forWorkflow } from '../../options/workflow-flags.ts'

export async function runExplain(
  from: string,
  file: string | undefined,
  flags: ExplainCommandFlags,
  context: CommandContext,
): Promise<void> {
  const { output } = context
  if (flags.by) {
    using stop = context.interrupts().listen()
    await using written = await openOutput(flags, output)
    const { explainWorkers } = await import('./explain-workers.ts')
    return await explainWorkers(from, { flags, output, signal: stop.signal, ...written })
  }
  const found = await explainSaved(from, file, { ...forWorkflow(flags), listsAll: output.json }, context)
  output.result(found.facts, () => (flags.output === undefined ? explanationText(found) : `${flags.output}: ${writtenText(found)}`))
  if (found.kind === 'rows' && found.isCut)
    output.note(`${basename(output.aliased(file!))} has more rows; choose how many with --rows, or write all with -o why.csv`)
}

type Found = Awaited<ReturnType<typeof explainSaved>>

const writtenText = ({ kind, facts, explaining }: Found): string =>
  kind === 'rows' ? counted(facts.rows, 'explained row') : `the explanation of ${explaining.title}`

function explanationText(found: Found): string {
  const { explaining, facts } = found
  const { method, unit, backgroundRows } = facts
  const parts =
    found.kind === 'rows'
      ? found.rows.map((row) => rowText(row, unit, explaining))
      : [importanceText(found.facts.importances, unit, found.explained, explaining), dependenceText(found.shown, explaining)]
  return [...parts, methodText(method, unit, backgroundRows)].filter(Boolean).join('\n\n')
}
