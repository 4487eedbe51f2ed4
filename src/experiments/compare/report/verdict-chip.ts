import { paradigms } from '../verdict/case.ts'
import type { Verdict } from '../verdict/verdict.ts'
import { type Markup, html } from '../../../base/text/html.ts'

/** A short label for a verdict. With `compact`, three or more contenders are only counted. */
export function verdictChip(verdict: Pick<Verdict, 'outcome' | 'leaders'>, compact = false): Markup {
  if (compact && verdict.leaders.length > 2 && (verdict.outcome === 'tie' || verdict.outcome === 'unclear'))
    return html`<span class="chip open">${verdict.outcome} among ${verdict.leaders.length}</span>`
  const last = verdict.leaders.length - 1
  const names = (separator: string, end = '') =>
    verdict.leaders.map((name, i) => html`${i > 0 && html`<span class="sep">${separator}</span>`}${sideName(name, i === last ? end : '')}`)
  switch (verdict.outcome) {
    case 'wins':
      return html`<span class="chip wins">${names(' ')}</span>`
    case 'tie':
      return html`<span class="chip">${names(' = ')}</span>`
    case 'unclear':
      return html`<span class="chip open">${names(' or ', '?')}</span>`
    case 'trade-off':
      return html`<span class="chip open">${names(' / ')}</span>`
    case 'no contest':
      return html`<span class="chip open"><span class="sep">only </span>${names(' ')}</span>`
    case 'not measured':
      return html`<span class="chip none">not measured</span>`
  }
}

/** The name of a contender with the shape of its mode. `end` is punctuation that must stay on the same line. */
export function sideName(name: string, end = ''): Markup {
  return html`<span class="paradigm ${lookOf(name)}"><i></i>${name}${end}</span>`
}

/** All systems have the same style, and differ only by name. */
function lookOf(name: string): string {
  return (paradigms as readonly string[]).includes(name) ? name : 'system'
}
