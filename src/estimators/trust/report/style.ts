import { colours, greys } from '../../../base/charts/svg.ts'

/** Lighter versions of the chart colours, in the same order. */
const lighter = ['#56b0ee', '#f0924b', '#35c495', '#dc93cc', '#e9bd3f', '#b9e2fa']

/** The charts are complete SVG files with fixed colours, so the dark theme selects their elements by colour. */
const darkCharts = colours.map(
  (colour, at) => `svg [stroke="${colour}"]{stroke:${lighter[at]}}svg :not(rect)[fill="${colour}"]{fill:${lighter[at]}}`,
)

/** The style sheet of the report. The theme follows the system, and printing is always light. */
export const style = `:root{--bg:#f7f8fa;--panel:#fff;--ink:${greys.ink};--soft:#4d5562;--line:${greys.grid};--mark:#e8f1fb;--warn:#fff6e0;--edge:#c98a00;color-scheme:light}
@media screen and (prefers-color-scheme:dark){
:root{--bg:#111418;--panel:#191d23;--ink:#e8ebf0;--soft:#aeb6c2;--line:#2c323b;--mark:#1c2c3d;--warn:#2b2412;--edge:#e9bd3f;color-scheme:dark}
${darkCharts.join('\n')}}
*{box-sizing:border-box}
html{-webkit-text-size-adjust:100%}
body{margin:0;background:var(--bg);color:var(--ink);overflow-wrap:anywhere;
font:15px/1.5 ui-sans-serif,system-ui,-apple-system,"Segoe UI",Roboto,"Noto Sans","Liberation Sans",Arial,sans-serif}
main{max-width:960px;margin:0 auto;padding:20px clamp(10px,3vw,32px) 48px}
h1{font-size:clamp(22px,3.4vw,32px);line-height:1.2;letter-spacing:-.02em;margin:6px 0 8px}
h2{font-size:20px;letter-spacing:-.01em;margin:36px 0 10px}
p{margin:0 0 10px}.soft,figcaption,small{color:var(--soft)}small{display:block;font-size:12px;font-weight:400}
code{display:inline-block;font:13px ui-monospace,"SF Mono",Menlo,Consolas,"Liberation Mono",monospace}
.tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(140px,1fr));gap:12px;margin:0 0 12px}
.verdict,.facts,.tiles div,figure,.table{background:var(--panel);border:1px solid var(--line);border-radius:10px}
.tiles div{padding:12px 14px}.tiles dt{color:var(--soft);font-size:13px}.tiles dd{margin:0;font-size:26px;font-weight:650;line-height:1.3}
.verdict{border-left:6px solid var(--edge);padding:14px 16px;margin:16px 0 10px}.good{border-left-color:${colours[2]}}
.verdict b{display:block;font-size:19px;line-height:1.3;margin-bottom:6px}
.facts{margin:0 0 12px}.facts div{display:flex;flex-wrap:wrap;gap:0 16px;padding:8px 14px}.facts div+div{border-top:1px solid var(--line)}
.facts dt{flex:1 0 12em;font-weight:600}.facts dd{flex:4 1 22em;margin:0}
.warnings{list-style:none;margin:0;padding:0;display:grid;gap:8px}
.warnings li{background:var(--warn);border-left:4px solid var(--edge);border-radius:6px;padding:10px 14px}
.charts{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,360px),1fr));gap:12px;margin:0 0 12px}
figure{margin:0;padding:6px 4px 12px;min-width:0;display:flex;flex-direction:column;break-inside:avoid}
figcaption{font-size:13.5px;padding:6px 12px 0;margin-top:auto}
svg{display:block;width:100%;height:auto;fill:var(--ink)}svg>title+rect{fill:none}
svg [fill="${greys.ink}"]{fill:var(--ink)}svg [stroke="${greys.grid}"]{stroke:var(--line)}
@media (min-width:800px){figure:only-child:not(.wide){grid-column:1/-1;display:grid;grid-template-columns:1fr 1fr;align-items:center}
figure:only-child:not(.wide) figcaption{margin:0;padding:0 32px}}
.wide{grid-column:1/-1}.wide div,.table{overflow-x:auto}.wide svg{width:auto}
table{border-collapse:collapse;width:100%;font-size:13.5px;font-variant-numeric:tabular-nums}
th,td{padding:7px 12px;text-align:right;vertical-align:top;white-space:nowrap}tbody tr{border-top:1px solid var(--line)}
thead th{color:var(--soft);font-weight:600}tbody th{font-weight:500}
th:first-child{text-align:left;white-space:normal;min-width:7em}.models th:first-child{min-width:15em}
.pictures{display:flex;gap:8px;padding:6px 8px 0}.pictures div{flex:1;min-width:0}.pictures img{display:block;width:100%;max-height:440px;object-fit:contain}
.key{white-space:nowrap;margin-left:10px}.key i{display:inline-block;width:12px;height:12px;margin-right:4px;border:1px solid var(--soft)}
.chosen{background:var(--mark)}.chosen th{font-weight:700}
`
