/** Describes the result of a claim, in the same words for the terminal, the Markdown table and the manual. */
import type { MeasuredClaim } from './measure-claims.ts'

const outcomes = { holds: 'holds', fails: 'fails', quoted: 'not measured', missing: 'not measured', broken: 'broken' } as const

/** The outcomes of the claim of a paper, from the best to the worst. */
export const outcomeTexts = ['reproduced', 'passes its check', 'same direction but smaller', 'undecided', 'not reproduced', 'not measured']

/** `reproduced`, `not measured` or `property holds`. */
export function outcomeText({ outcome, verdict, isProperty, isUndecided }: MeasuredClaim): string {
  if (outcome === 'broken') return outcome
  if (isProperty) return `property ${outcomes[outcome]}`
  if (isUndecided) return 'undecided'
  // The effect of such a claim is not smaller. It only lacks a confirmed source or a control.
  if (outcome === 'holds' && verdict === 'same direction but smaller') return 'passes its check'
  return verdict ?? outcomes[outcome]
}

/** `reproduced (simulated, 3 seeds)`. */
export function claimLabel(result: MeasuredClaim): string {
  const { basis, seeds = 1, isUnconfirmed } = result
  const details = [basis, seeds > 1 && `${seeds} seeds`, isUnconfirmed && 'source unconfirmed'].filter(Boolean)
  return details.length === 0 ? outcomeText(result) : `${outcomeText(result)} (${details.join(', ')})`
}

/** The statement of the paper, with its source. */
export function statementText({ claim, source, isUnconfirmed }: Pick<MeasuredClaim, 'claim' | 'source' | 'isUnconfirmed'>): string {
  return `${claim} (${source}${isUnconfirmed ? '; not confirmed in the paper' : ''})`
}

/** The lines below the headline, each with its title. */
export function claimFacts(result: MeasuredClaim): (readonly [title: string, text: string])[] {
  const { isProperty, baseline, expected, control, measuredOn, error, explanation } = result
  const facts = {
    [isProperty ? 'property' : 'paper']: statementText(result),
    baseline,
    required: expected,
    control: control && `${control.name} ${control.fails ? 'fails the check' : 'passes the check'}: ${control.measured}`,
    runs: measuredOn.join('; '),
    why: error ?? explanation,
  }
  return Object.entries(facts).flatMap(([title, text]) => (text ? [[title, text] as const] : []))
}
