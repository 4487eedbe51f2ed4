// Adapts TypeDoc's search to a manual with flags and many subclasses.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { IndexEvent, RendererEvent } from 'typedoc'

/** TypeDoc passes the input to Lunr, which reads `--restarts` as "without restarts", and rejects `hf:`. It has no option to change this. */
function requireAllWords({ outputDirectory }) {
  const file = join(outputDirectory, 'assets/main.js')
  const script = readFileSync(file, 'utf8')
  const query = /\.split\(" "\)(\.map\(\w+=>\w+\.length\?`)\*/
  if (!query.test(script)) throw new Error("TypeDoc's search script has changed (adapt scripts/site/tune-search.mjs)")
  writeFileSync(file, script.replace(query, String.raw`.split(/\W+/)$1+*`))
}

export function tuneSearch(renderer) {
  renderer.on(IndexEvent.PREPARE_INDEX, (event) => {
    // The search shows only ten results, so re-exports and inherited members would displace the pages.
    event.searchResults = event.searchResults.filter((each) => !each.isReference() && !each.inheritedFrom)
    for (const each of event.searchResults) if (each.getFullName().includes('<internal>')) each.relevanceBoost = 0.2
  })
  renderer.on(RendererEvent.END, requireAllWords)
}
