import { basename } from 'node:path'
import { requireWritable } from '../../../base/files/replace-file.ts'
import { findModelToUse } from '../../../engine/records/find-model.ts'
import { openAnswerer } from '../../../workflows/predict/open-answerer.ts'
import { warningText } from '../../../estimators/trust/warning.ts'
import { defaultRunFolder } from '../../../run/launch/run-config.ts'
import { evaluateAtSites } from '../../../sites/coordinator/evaluate-at-sites.ts'
import { Group } from '../../../sites/coordinator/group.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { type EvaluateFlags, evaluationOf, reportPath } from '../../../workflows/evaluate/evaluation.ts'
import type { GroupFlags } from '../../options/group-flags.ts'
import { printEvaluation } from './print-evaluation.ts'

type GroupEvaluation = Pick<EvaluateFlags, 'timeoutMs' | 'out' | 'target'> & GroupFlags & { readonly test?: number }

/** Runs `tutti evaluate --group`. */
export async function evaluateGroup(
  from: string,
  table: string | undefined,
  flags: GroupEvaluation,
  context: CommandContext,
): Promise<void> {
  const { output } = context
  const { test, epsilon, timeoutMs } = flags
  const source = findModelToUse('evaluate', from)
  await using opened = await openAnswerer('evaluate', source)
  using stop = context.interrupts().listen()
  await using group = await Group.open(flags.group!, { timeoutMs, signal: stop.signal, onNote: (text) => output.note(text) })
  const report = reportPath(flags.out ?? defaultRunFolder(`evaluate-${flags.group}`, new Date()))
  requireWritable(report)
  const options = { table, target: flags.target?.toString(), test, epsilon }
  const { findings, facts, rowsText } = await evaluateAtSites(group, source, opened, options)
  for (const warning of findings.warnings) output.note(warningText(warning))
  const frame = {
    title: `Predicting ${facts.target} in ${facts.table}`,
    target: facts.target,
    origin: `The model ${basename(from)} was scored on ${rowsText}`,
    meanOf: facts.test > 0 ? 'the other rows' : 'these rows',
  }
  printEvaluation(evaluationOf(findings, frame, { model: opened.answerer.name, group: flags.group, ...facts, report }), output)
}
