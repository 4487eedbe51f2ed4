import { colours, greys } from '../base/charts/svg.ts'

/** Lighter versions of the chart colours, in the same order. */
const lighter = ['#56b0ee', '#f0924b', '#35c495', '#dc93cc', '#e9bd3f', '#b9e2fa']

const strokes = (list: readonly string[]): string => list.map((colour, at) => `--stroke${at}:${colour};`).join('')

const light = `--bg:#fff;--panel:#f7f8fa;--ink:#16191f;--soft:#4d5562;--faint:#7a8290;--line:#dfe3e9;--line2:#eceff3;--accent:#0b5cad;
--caution:#c8560b;--compute:#4f5bb5;--communicate:#e0a100;--wait:#bcc4cf;--other:#8a6d5b;--good:#0a7350;--bad:#b3261e;--mark:#e8f1fb;
--p0:#4f5bb5;--p1:#e0a100;--p2:#3a9d8f;--p3:#b8577d;--p4:#8a6d5b;--p5:#7a8290;--shade:#16191f;--edge:rgb(22 25 31/.2);color-scheme:light;
--warn:#fff6e0;${strokes(colours)}`
const dark = `--bg:#111418;--panel:#191d23;--ink:#e8ebf0;--soft:#aeb6c2;--faint:#838c99;--line:#2c323b;--line2:#232830;--accent:#7db8f5;
--caution:#f0924b;--compute:#8f9bf0;--communicate:#e9bd3f;--wait:#4d5663;--other:#b89a86;--good:#5fd0a4;--bad:#ff8a80;--mark:#1c2c3d;
--p0:#8f9bf0;--p1:#e9bd3f;--p2:#5cc4b5;--p3:#e08bad;--p4:#b89a86;--p5:#838c99;--shade:#fff;--edge:rgb(0 0 0/.85);color-scheme:dark;
--warn:#2b2412;${strokes(lighter)}`

/** The charts on cards are complete SVG files with fixed colours, so the theme selects their elements by colour. */
const themedCharts = colours.map(
  (colour, at) => `.cards [stroke="${colour}"]{stroke:var(--stroke${at})}.cards :not(rect)[fill="${colour}"]{fill:var(--stroke${at})}`,
)

/** The rules for the building blocks in `parts.ts`. */
const ofParts = `.narrow{max-width:1000px}.soft{color:var(--soft)}
.verdict,.terms,.tiles div,.cards figure{background:var(--panel);border:1px solid var(--line);border-radius:8px}
.verdict{border-left:6px solid var(--communicate);padding:14px 16px;margin:16px 0 10px}.verdict.sound{border-left-color:var(--good)}
.verdict b{display:block;font-size:19px;line-height:1.3;margin-bottom:6px}
.tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(140px,1fr));gap:12px;margin:0 0 12px}
.tiles div{padding:12px 14px}.tiles dt{color:var(--soft);font-size:13px}.tiles dd{margin:0;font-size:26px;font-weight:650;line-height:1.3}
.tiles small,.cards small{display:block;font-size:12px;font-weight:400;color:var(--soft)}
.terms{margin:0 0 12px}.terms div{display:flex;flex-wrap:wrap;gap:0 16px;padding:8px 14px}.terms div+div{border-top:1px solid var(--line)}
.terms dt{flex:1 0 12em;font-weight:600}.terms dd{flex:4 1 22em;margin:0}
.narrow{overflow-wrap:anywhere}.narrow code{display:inline-block}
.warnings{list-style:none;margin:0;padding:0;display:grid;gap:8px}
.warnings li{background:var(--warn);border-left:4px solid var(--communicate);border-radius:6px;padding:10px 14px}
.cards{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,360px),1fr));gap:12px;margin:0 0 12px}
.cards figure{margin:0;padding:6px 4px 12px;min-width:0;display:flex;flex-direction:column;break-inside:avoid}
.cards figcaption{font-size:13.5px;padding:6px 12px 0;margin-top:auto;color:var(--soft)}
.cards svg{display:block;width:100%;height:auto;fill:var(--ink)}.cards svg>title+rect{fill:none}
.cards [fill="${greys.ink}"]{fill:var(--ink)}.cards [stroke="${greys.grid}"]{stroke:var(--line)}
${themedCharts.join('\n')}
@media (min-width:800px){.cards figure:only-child:not(.wide){grid-column:1/-1;display:grid;grid-template-columns:1fr 1fr;align-items:center}
.cards figure:only-child:not(.wide) figcaption{margin:0;padding:0 32px}}
.cards .wide{grid-column:1/-1}.cards .wide div{overflow-x:auto}.cards .wide svg{width:auto}
.named th:first-child{white-space:normal;min-width:7em;position:static}.named.models th:first-child{min-width:15em}
.named thead th:last-child{text-align:right}.named .chosen>*{background:var(--mark)}.named .chosen th{font-weight:700}
.pictures{display:flex;gap:8px;padding:6px 8px 0}.pictures div{flex:1;min-width:0}
.pictures img{display:block;width:100%;max-height:440px;object-fit:contain}
.swatch{white-space:nowrap;margin-left:10px}.swatch i{display:inline-block;width:12px;height:12px;margin-right:4px;border:1px solid var(--soft)}`

/** The rules for published results. Their figures keep a white ground in the dark theme, as in a paper. */
const ofResults = `.answer>p{max-width:100ch}.answer details{margin:4px 0}.answer h3{margin:22px 0 8px}
.answer .text{text-align:left}.answer td.text{white-space:normal;min-width:9em}.answer thead th{white-space:normal;vertical-align:bottom}
.answer thead th:last-child:not(.text){text-align:right}
.figures{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,340px),1fr));gap:20px;margin-top:20px}
.figures figure{margin:0;max-width:440px}.figures svg{display:block;width:100%;height:auto;border-radius:8px}
.figures figcaption,.answer .caption{color:var(--soft);font-size:13px;margin:6px 0 0;max-width:110ch}
.answers{list-style:none;padding:0;margin:0}.answers li{display:grid;grid-template-columns:7em minmax(0,1fr);gap:12px;
padding:9px 0;border-top:1px solid var(--line2)}.answers p{margin:0;max-width:100ch}.answers a{color:inherit;font-weight:600}
.confirmed{color:var(--good)}.refuted{color:var(--bad)}.unclear{color:var(--faint)}.contents a{margin-right:16px;white-space:nowrap}
@media (max-width:560px){.answers li{display:block}}`

/** The style sheet of all reports. The theme follows the system or the page's toggle, and printing is always light. */
export const style = `:root{${light}}
@media (prefers-color-scheme:dark){:root:not([data-theme=light]){${dark}}}
:root[data-theme=dark]{${dark}}
*{box-sizing:border-box}
html{-webkit-text-size-adjust:100%;scroll-behavior:smooth}
body{margin:0;overflow-wrap:break-word;background:var(--bg);color:var(--ink);
font:15px/1.5 ui-sans-serif,system-ui,-apple-system,"Segoe UI",Roboto,"Helvetica Neue","Noto Sans","Liberation Sans",Arial,sans-serif}
.page{max-width:1240px;margin:0 auto;padding:0 clamp(14px,3vw,36px) 48px}
.bar{display:flex;justify-content:space-between;align-items:center;padding:18px 0 8px}
.mark{letter-spacing:-.01em;color:var(--soft)}.mark b{color:var(--ink)}
button{font:inherit;color:inherit;background:none;border:1px solid var(--line);border-radius:6px;padding:3px 10px;cursor:pointer}
button:hover{border-color:var(--faint)}button:focus-visible,a:focus-visible,[tabindex]:focus-visible{outline:2px solid var(--accent);
outline-offset:2px}
.theme{font-size:13px;color:var(--soft)}
h1{font-size:clamp(24px,3.4vw,34px);line-height:1.15;letter-spacing:-.02em;margin:10px 0 18px;text-wrap:balance}
h2{font-size:21px;letter-spacing:-.01em;line-height:1.25;margin:44px 0 12px;padding-top:18px;border-top:1px solid var(--line)}
h3{font-size:16px;margin:0 0 10px}h3.case{font-size:19px;margin:22px 0 2px}
h4{font-size:14px;margin:0;line-height:1.35;font-weight:650}
h4::first-letter{text-transform:uppercase}
p{margin:0 0 8px}a{color:var(--accent)}code{font:13px/1.45 ui-monospace,"SF Mono",Menlo,Consolas,"Liberation Mono",monospace;
overflow-wrap:anywhere}
.lead{color:var(--soft);max-width:110ch}.note{color:var(--soft);font-size:14px;margin:10px 0 0}
.quiet,.key{color:var(--faint);font-weight:400}
.key{font-size:13px;margin:10px 0 0;display:flex;flex-wrap:wrap;gap:2px 18px}
.facts{display:grid;grid-template-columns:1fr;gap:0 48px;margin:0;font-size:14px}
.facts .full{grid-column:1/-1}.facts div{display:flex;gap:12px;padding:4px 0;border-top:1px solid var(--line2);min-width:0}
.facts dt{flex:0 0 82px;color:var(--faint)}.facts dd{margin:0;min-width:0;overflow-wrap:anywhere}
.scroll{overflow-x:auto;border:1px solid var(--line);border-radius:8px;background:var(--bg)}
.scroll.tall{max-height:1200px;overflow-y:auto}
.frame{position:relative;border-radius:8px;overflow:hidden}
.frame::before,.frame::after{position:absolute;z-index:4;pointer-events:none;color:var(--ink);font-size:20px;line-height:1}
.frame[data-more~=right]::after{content:"\\203a";top:1px;bottom:1px;right:1px;width:26px;padding:6px 7px 0 0;text-align:right;
background:linear-gradient(to left,var(--edge),transparent)}
.frame[data-more~=below]::before{content:"";left:1px;right:1px;bottom:1px;height:24px;
background:linear-gradient(to top,var(--edge),transparent)}
table{border-collapse:separate;border-spacing:0;width:100%;font-size:13.5px;font-variant-numeric:tabular-nums}
th,td{padding:6px 10px;text-align:right;border-bottom:1px solid var(--line2);vertical-align:top;white-space:nowrap}
tr:last-child>*{border-bottom:0}tbody+tbody tr:first-child>*{border-top:1px solid var(--line2)}
thead th{position:sticky;top:0;background:var(--panel);font-weight:600;color:var(--soft);border-bottom:1px solid var(--line);z-index:2}
th:first-child{text-align:left;position:sticky;left:0;background:var(--bg);z-index:1;font-weight:500}
thead th:first-child{background:var(--panel);z-index:3}
td small,th small{display:block;color:var(--faint);font-size:11.5px;line-height:1.3;font-weight:400}
.group th{position:static;background:var(--panel);color:var(--soft);font-weight:600;font-size:13px}
.group th span{position:sticky;left:12px}
.label{text-align:left;max-width:220px;overflow:hidden;text-overflow:ellipsis}
.summary thead th{white-space:normal;vertical-align:bottom}.summary .label{max-width:190px}.summary tr>*{padding-inline:8px}
.status{text-align:left}.status small{white-space:normal;min-width:110px}thead th:last-child{text-align:left}
.sides thead th:last-child,.matrix thead th:last-child,.check thead th:last-child{text-align:inherit}
.sides tbody tr:first-child td{white-space:normal}
.caution{border-left:3px solid var(--caution);padding-left:10px;margin:0 0 12px}
.fault{text-align:left;color:var(--soft)}.good{color:var(--good)}.bad{color:var(--bad);font-weight:600}.mixed{color:var(--caution);font-weight:600}
.matrix th,.matrix td{text-align:left}.matrix tbody>tr>*{vertical-align:middle}
.sides td,.sides th{text-align:left}.sides td{width:24%}.sides td.best{background:var(--mark);font-weight:650}
.paradigm{display:inline-flex;align-items:center;gap:6px;white-space:nowrap}
.paradigm i{width:9px;height:9px;background:var(--soft);border-radius:50%;flex:none}
.contest{margin:18px 0}.contest summary{cursor:pointer;font-weight:600;padding:6px 0}
.system i{display:none}.parallel i{border-radius:1px}.distributed i{border-radius:0;clip-path:polygon(50% 0,100% 100%,0 100%);width:10px}
.hybrid i{border-radius:0;transform:rotate(45deg) scale(.85)}
.virtual i{border-radius:0;clip-path:polygon(35% 0,65% 0,65% 35%,100% 35%,100% 65%,65% 65%,65% 100%,35% 100%,35% 65%,0 65%,0 35%,
35% 35%)}
.chip{display:inline-flex;flex-wrap:wrap;align-items:center;font-size:13px}.chip.wins{font-weight:650}.chip.open{color:var(--soft)}
.chip.none{color:var(--faint)}.sep{white-space:pre;color:var(--faint)}
.glance{display:grid;grid-template-columns:1fr;gap:28px;margin-top:24px}
.result{margin:0 0 16px;padding:6px 18px;background:var(--mark);border-radius:8px}.result div{margin:12px 0}
.result dt{color:var(--soft);font-size:14px}.result dd{margin:0;font-size:17px;font-weight:600}
.tabs{display:flex;flex-wrap:wrap;gap:6px;position:sticky;top:0;background:var(--bg);padding:8px 0;z-index:5;max-height:30vh;
overflow-y:auto}
.tabs button{max-width:100%;overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
.tabs [aria-selected=true]{background:var(--ink);color:var(--bg);border-color:var(--ink)}
.verdicts{display:grid;grid-template-columns:1fr;gap:18px 36px;margin:24px 0 8px}
.verdicts h4{display:flex;flex-wrap:wrap;gap:2px 12px;align-items:baseline;margin-bottom:4px;padding-top:10px;
border-top:2px solid var(--line)}
.verdicts p{font-size:14px;margin:0 0 5px;color:var(--soft);overflow-wrap:anywhere}.verdicts p:first-of-type{color:var(--ink)}
.legend{margin:26px 0 14px;padding:10px 12px;background:var(--panel);border-radius:8px;font-size:13px}.legend:empty{display:none}
.legend .row{display:flex;flex-wrap:wrap;align-items:center;gap:4px 6px;padding:2px 0}
.legend .scroller{max-height:210px;overflow-y:auto}
.legend button{padding:2px 8px;display:inline-flex;align-items:center;gap:6px;max-width:100%;background:var(--bg)}
.legend button span{overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
.legend button svg{flex:none}.legend [aria-pressed=false]{opacity:.45;text-decoration:line-through;background:none}
.legend .series{border-color:transparent;background:none;padding-left:2px}
.legend .group{display:inline-flex;flex-wrap:wrap;align-items:center;gap:4px;margin-right:18px}.legend .group .cell{padding:1px 7px}
.legend .all{border-color:transparent;background:none;color:var(--accent)}
.legend .way{font-weight:600;border-color:transparent;background:none;min-width:112px;justify-content:flex-start;padding-left:0}
.agents{display:flex;flex-wrap:wrap;gap:16px;margin:10px 0 24px}.agents figure{margin:0;width:220px;font-size:13px}
.agents img{display:block;width:100%;height:auto;border:1px solid #8b94a1;border-radius:6px;margin-bottom:4px}
.charts{display:grid;grid-template-columns:minmax(0,1fr);gap:30px 40px}
.chart{margin:0;min-width:0;display:grid;grid-row:span 2;grid-template-rows:subgrid;grid-template-columns:minmax(0,1fr);row-gap:6px}
.glance .chart{display:block;grid-row:auto}.glance figcaption{margin-bottom:8px}.panel,.legend{scroll-margin-top:64px}
.chart figcaption p,.check>p{color:var(--faint);font-size:13px;margin:2px 0 0}.check>p{margin-bottom:10px;max-width:90ch}
.plot{min-height:60px}.plot.tall{max-height:560px;overflow-y:auto;overflow-x:hidden}
.plot svg{display:block;max-width:100%;height:auto;overflow:visible;--plot-background:var(--panel);font-variant-numeric:tabular-nums}
.plot .empty{color:var(--faint);font-size:14px;padding:18px 0}
.keys{display:flex;flex-wrap:wrap;gap:2px 14px;font-size:12.5px;color:var(--soft);margin:0 0 6px}
.keys span{display:inline-flex;align-items:center;gap:6px}.keys i{width:11px;height:11px;border-radius:2px;background:var(--c)}
.panel.focused [data-cell]:not(.focus){opacity:.1}.panel [data-cell]{transition:opacity .12s}
.defs{display:grid;grid-template-columns:1fr;gap:10px 40px;margin:0;font-size:14px}.defs dt{font-weight:600}
.defs dd{margin:0;color:var(--soft)}
footer{margin-top:44px;padding-top:14px;border-top:1px solid var(--line);color:var(--faint);font-size:13px}
${ofParts}
${ofResults}
@media (min-width:860px){.charts{grid-template-columns:repeat(2,minmax(0,1fr))}.wide{grid-column:1/-1}
.facts,.verdicts,.defs{grid-template-columns:1fr 1fr}}
@media (max-width:560px){body{font-size:14.5px}th,td{padding:5px 9px}.label{max-width:230px}
.legend .way{min-width:0}.sides th:first-child{white-space:normal;min-width:118px;max-width:36vw}
.matrix th:first-child{white-space:normal;min-width:9.5em;max-width:38vw}}
@media screen{.panel[hidden]{display:none}}
@media (prefers-reduced-motion:reduce){html{scroll-behavior:auto}.panel [data-cell]{transition:none}}
@media print{:root,:root:not([data-theme=light]),:root[data-theme=dark]{${light}}body{font-size:11px}.page{max-width:none;padding:0}
.theme,.tabs,.legend .all{display:none}.panel[hidden]{display:block}::details-content{content-visibility:visible}
.frame::before,.frame::after{display:none}.frame{overflow:visible}.scroll,.scroll.tall,.plot.tall,.legend .scroller{max-height:none;overflow:visible;border-radius:0}
thead th,th:first-child{position:static}table{font-size:9px}th,td{padding:3px 5px;white-space:normal}td small,th small{font-size:7px}
.group th{font-size:9px}.label{max-width:none}.verdicts p,.defs,.facts{font-size:10.5px}h3.case{margin-top:0}
.panel+.panel{break-before:page}
.chart,.verdicts section,.check tr{break-inside:avoid}h2,h3,h4{break-after:avoid}.charts{grid-template-columns:1fr 1fr;gap:18px}
.wide{grid-column:1/-1}a{color:inherit;text-decoration:none}@page{margin:14mm}}
`
