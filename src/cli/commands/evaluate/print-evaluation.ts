import type { Evaluation } from '../../../workflows/evaluate/evaluation.ts'
import type { Findings } from '../../../estimators/trust/report/findings.ts'
import type { Output } from '../../terminal/output.ts'
import { orderText, scoreText, siteScoreText, verdictText } from '../fit/fit-report.ts'

export function printEvaluation({ facts, lead, findings, lines }: Evaluation, output: Output): void {
  const width = Math.max(8, ...lines.map(([title]) => title.length)) + 2
  const list = lines.map(([title, text]) => title.padEnd(width) + text).join('\n')
  output.result(output.json && facts(), () => [lead, ...(findings ? findingsTexts(findings) : []), list].filter(Boolean).join('\n\n'))
}

function findingsTexts(findings: Findings): (string | undefined)[] {
  const { order, scores, sample } = findings
  const main = order ? orderText(order) : scoreText(scores!, sample?.weights !== undefined && !sample.areCounts)
  return [main, siteScoreText(findings), verdictText(findings)]
}
