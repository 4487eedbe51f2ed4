import { colours, image, roomFor } from '../../../base/charts/svg.ts'
import { type StageTime, totalSeconds } from '../../../base/stage-clock.ts'
import { formatSeconds } from '../../../base/text/format.ts'
import { html } from '../../../base/text/html.ts'
import { figure, figures } from '../../../report/parts.ts'
import { withSection } from '../../../report/page.ts'

const [width, top, step, valueWidth] = [440, 38, 20, 80]

/** Adds the time of each stage to the end of a report. The rest is written earlier, so that a failed second fit does not lose it. */
export function withTimes(page: string, stages: readonly StageTime[]): string {
  const caption = `All stages together took ${formatSeconds(totalSeconds(stages))}. They are shown in their order.`
  return withSection(page, { title: 'Time', body: figures([figure(timeChart(stages), caption)]) })
}

function timeChart(stages: readonly StageTime[]): string {
  const margin = roomFor(stages.map(({ name }) => name))
  const unit = (width - margin - valueWidth) / totalSeconds(stages)
  const bars = stages.map(({ name, seconds }, at) => {
    const [x, y] = [margin + unit * totalSeconds(stages.slice(0, at)), top + at * step]
    return html`<text x="${margin - 8}" y="${y + 12}" text-anchor="end">${name}</text>
<rect x="${x.toFixed(1)}" y="${y}" width="${Math.max(1, unit * seconds).toFixed(1)}" height="${step - 4}" fill="${colours[0]}"/>
<text x="${width - 12}" y="${y + 12}" text-anchor="end">${formatSeconds(seconds)}</text>
`
  })
  return image(width, top + stages.length * step + 12, 'Time of each stage', bars)
}
