// The sections about claims on the pages of the systems, from the stored results.
import { claimFacts, claimLabel, outcomeText, outcomeTexts, statementText } from '../dist/experiments/claim-text.js'
import { at, readJson } from './project.mjs'

const stored = readJson(at('benchmarks/claims/results/claims.json'))
const capital = (text) => text[0].toUpperCase() + text.slice(1)
const sentence = (text) => (text.endsWith('.') ? text : `${text}.`)

/** The claims of a system with their stored results. The code has the current sources and explanations. */
function resultsOf({ id, claims }) {
  return claims.map(({ text, source, isProperty, isUnconfirmed, explanation, measure }) => {
    const none = { outcome: 'quoted', measuredOn: [], ...(measure && { explanation: 'No result is stored.' }) }
    const result = stored.find(({ system, claim }) => system === id && claim === text) ?? none
    return { ...(result.outcome !== 'holds' && { explanation }), ...result, system: id, claim: text, source, isProperty, isUnconfirmed }
  })
}

export function claimsOf(system) {
  const items = resultsOf(system)
    .filter(({ isProperty }) => !isProperty)
    .map((result) => {
      const headline = `- **${capital(claimLabel(result))}.**${result.measured ? ` ${result.measured}.` : ''}`
      const facts = [...claimFacts(result), ...(result.machine ? [['machine', result.machine]] : [])]
      return [headline, ...facts.map(([title, text]) => `${capital(title)}: ${sentence(text)}`)].join('\n  - ')
    })
  if (items.length === 0) return ''
  return `Each number is the median of the seeds, with their range ([how claims are checked](../claims.md)). To check them on your machine, run \`tutti claims ${system.id}\`.\n\n${items.join('\n')}`
}

export function propertiesOf(system) {
  const item = (result) =>
    `- **${capital(claimLabel(result))}:** ${statementText(result)}.${result.measured ? ` Tested: ${result.measured}.` : ''}`
  return resultsOf(system)
    .filter(({ isProperty }) => isProperty)
    .map(item)
    .join('\n')
}

export function claimsOverview(systems) {
  const results = systems.flatMap(resultsOf)
  const claims = results.filter(({ isProperty }) => !isProperty)
  const properties = results.filter(({ isProperty }) => isProperty)
  const verdicts = new Set([...outcomeTexts, ...claims.map(outcomeText)])
  const rows = [...verdicts].map((verdict) => {
    const found = claims.filter((result) => outcomeText(result) === verdict)
    const links = new Set(found.map(({ system }) => `[${system}](${system}.md#claims)`))
    return `| ${verdict} | ${found.length} | ${found.filter(({ basis }) => basis === 'simulated').length} | ${[...links].join(', ')} |`
  })
  return [
    'The claims of the papers were [checked on small workloads](../claims.md). A claim that is not reproduced here may still hold at the scale of its paper.',
    ['| outcome | claims | of these, simulated | systems |', '| --- | --- | --- | --- |', ...rows].join('\n'),
    `Properties, such as "the same result as one worker", are not counted as claims. Of ${properties.length} properties, ${properties.filter(({ outcome }) => outcome === 'holds').length} were tested and hold.`,
  ].join('\n\n')
}
