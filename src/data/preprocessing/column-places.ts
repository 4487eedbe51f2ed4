type Named = readonly { readonly name: string }[]

export const looseName = (name: string): string => name.normalize().trim().toLowerCase()

/** The position of each wanted column among the given ones, or −1. A name may have another letter case, if only one column then fits. */
export function columnPlaces(given: Named, wanted: Named): number[] {
  const named = given.map(({ name }, at) => [name, at] as const)
  // A name may have two Unicode forms. An exact match takes precedence.
  const byName = new Map([...named.map(([name, at]) => [name.normalize(), at] as const), ...named])
  const places = wanted.map(({ name }) => byName.get(name) ?? byName.get(name.normalize()) ?? -1)
  if (!places.includes(-1)) return places
  const [ofGiven, ofWanted] = [given, wanted].map((columns) => {
    const found = new Map<string, number>()
    for (const [at, { name }] of columns.entries()) found.set(looseName(name), found.has(looseName(name)) ? -1 : at)
    return found
  })
  for (const [name, at] of ofWanted) if (places[at] === -1) places[at] = ofGiven.get(name) ?? -1
  return places
}

/** Gives a row the names that it has only in another letter case. */
export function respelled<Row extends object>(row: Row, names: readonly string[]): Row {
  if (names.every((name) => Object.hasOwn(row, name))) return row
  const entries = Object.entries(row)
  const [given, wanted] = [Object.keys(row), names].map((all) => all.map((name) => ({ name })))
  for (const [at, place] of columnPlaces(given, wanted).entries()) if (place >= 0) entries[place][0] = names[at]
  return Object.fromEntries(entries) as Row
}
