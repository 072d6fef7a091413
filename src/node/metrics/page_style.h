/* The style sheet of the status page, for light and dark screens and for phones. */
#ifndef QH_NODE_PAGE_STYLE_H
#define QH_NODE_PAGE_STYLE_H

#define PAGE_STYLE                                                                                \
    ":root{color-scheme:light dark;--back:#f6f7f9;--card:#fff;--text:#16202c;--faint:#5a6675;"    \
    "--rule:#dde2e8;--line:#1f6feb;--good:#116b3a;--warn:#8a5200;--bad:#b3261e}"                  \
    "@media(prefers-color-scheme:dark){:root{--back:#10151b;--card:#1a212a;--text:#e8edf2;"       \
    "--faint:#9daab8;--rule:#303a46;--line:#6cb0ff;--good:#5fd38d;--warn:#f3b95f;--bad:#ff8a80}}" \
    "*{box-sizing:border-box}"                                                                    \
    "body{margin:0 auto;max-width:60rem;padding:1rem;background:var(--back);color:var(--text);"   \
    "font:1rem/1.5 system-ui,sans-serif}"                                                         \
    "header{display:flex;flex-wrap:wrap;align-items:baseline;gap:0 .75rem}"                       \
    "h1{margin:0;font-size:1.5rem}header p{margin:0;color:var(--faint)}"                          \
    "h2{margin:0 0 .5rem;font-size:1.05rem}"                                                      \
    ".banner{margin:1rem 0;padding:.75rem 1rem;border-left:.4rem solid;border-radius:.4rem;"      \
    "background:var(--card);font-weight:600}"                                                     \
    ".good{color:var(--good)}.warn{color:var(--warn)}.bad{color:var(--bad)}"                      \
    "section{margin:1rem 0;padding:1rem;border:1px solid var(--rule);border-radius:.6rem;"        \
    "background:var(--card);overflow-x:auto}"                                                     \
    "ul{margin:0;padding-left:1.2rem}.alarms:empty{display:none}"                                 \
    "table{width:100%;border-collapse:collapse}"                                                  \
    "th,td{padding:.35rem .75rem .35rem 0;border-top:1px solid var(--rule);text-align:left}"      \
    "thead th{border:0;color:var(--faint);font-weight:400;font-size:.85rem}"                      \
    ".number{padding-right:0;text-align:right;font-variant-numeric:tabular-nums}"                 \
    ".tag{padding:0 .45rem;border:1px solid;border-radius:1rem;font-size:.85rem;"                 \
    "white-space:nowrap}small{color:var(--faint);font-weight:400}"                                \
    ".replica{display:inline-block;margin-right:1rem}"                                            \
    ".charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(17rem,1fr));gap:1.5rem}"   \
    "figure{margin:0}figcaption{font-weight:600}"                                                 \
    "svg{display:block;width:100%;height:7rem}"                                                   \
    "path{vector-effect:non-scaling-stroke}"                                                      \
    ".grid{stroke:var(--rule);fill:none}.line{stroke:var(--line);stroke-width:2;fill:none}"       \
    ".late{opacity:.5}.failed{fill:var(--bad)}"                                                   \
    ".top,.ends{color:var(--faint);font-size:.8rem}"                                              \
    ".ends{display:flex;justify-content:space-between}"                                           \
    ".events td:first-child{width:1%;white-space:nowrap;color:var(--faint);"                      \
    "font-variant-numeric:tabular-nums}"                                                          \
    ".events td{vertical-align:top;overflow-wrap:anywhere}"                                       \
    "footer{color:var(--faint);font-size:.85rem}a{color:var(--line)}"                             \
    "@media(max-width:30rem){body{padding:.5rem}section{padding:.75rem}table{font-size:.9rem}"    \
    "th,td{padding-right:.5rem}.tag{display:inline-block;border-radius:.6rem;white-space:normal}" \
    "td.number{white-space:nowrap}.events td{display:block}.events td+td{padding-top:0;border:0}}"

#endif
