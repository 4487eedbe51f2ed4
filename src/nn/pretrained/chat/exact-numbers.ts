/** Templates compute with JavaScript's numbers, which would write 1.0 as 1, and round a long id. */

/** The stand-ins count up from here. They are numbers, because templates write texts differently. */
const firstStandIn = 7_351_908_246_100_000
const standIns = /73519082461\d{5}/g

/** Calls `render` with stand-ins for all raw JSON in `values`, and writes those numbers as Python does. */
export function withExactNumbers<Values>(values: Values, render: (values: Values) => string): string {
  const texts: string[] = []
  function replaced(value: unknown): unknown {
    if (JSON.isRawJSON(value)) return firstStandIn + texts.push(asInPython(value.rawJSON)) - 1
    if (Array.isArray(value)) return value.map(replaced)
    if (typeof value === 'number' && String(value) !== asInPython(String(value))) return replaced(JSON.rawJSON(String(value)))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, replaced(each)]))
  }
  const rendered = render(replaced(values) as Values)
  return texts.length === 0 ? rendered : rendered.replaceAll(standIns, (digits) => texts[Number(digits) - firstStandIn] ?? digits)
}

function asInPython(json: string): string {
  if (!/[.e]/i.test(json)) return json
  const value = Number(json)
  const size = Math.abs(value)
  if (size >= 1e16 || (size > 0 && size < 1e-4)) return value.toExponential().replace(/(?<=e[+-])\d$/, '0$&')
  return Number.isInteger(value) ? value.toFixed(1) : String(value)
}
