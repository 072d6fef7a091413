"""Writes what the Grafana dashboard asks Prometheus as recording rules, so that "promtool check rules" can read them, and
fails if it names a metric that the guide does not have, or if it can show two clusters as one.

usage: dashboard.py DASHBOARD RULES GUIDE... >RULES-FILE"""

import json
import re
import sys

dashboard, rules, *guides = (open(path, encoding="utf-8").read() for path in sys.argv[1:])
dashboard = json.loads(dashboard)
known = set(re.findall(r"^\| `([a-z_]+)`", "\n".join(guides), re.M)) | set(re.findall(r"record: (\S+)", rules))
queries = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
queries += [annotation["expr"] for annotation in dashboard["annotations"]["list"]]

if any(variable.get("includeAll") or variable.get("multi") for variable in dashboard["templating"]["list"]):
    sys.exit("the dashboard can show several clusters as one")
print("groups:\n  - name: dashboard\n    rules:")
for number, query in enumerate(queries):
    for metric in re.findall(r"\b(?:quadhsm|process)[a-z_:]+", re.sub(r'"[^"]*"', "", query)):
        if re.sub(r"_(bucket|count|sum)$", "", metric) not in known:
            sys.exit("%s is no metric: %s" % (metric, query))
    if re.search(r'\b(quadhsm[\w:]+|process_\w+|ALERTS)\b(?![\w:]|\{[^}]*cluster=~"\$cluster")', query):
        sys.exit("this query mixes clusters: %s" % query)
    query = query.replace("$__rate_interval", "1m")
    print("      - {record: query%u, expr: %s}" % (number, json.dumps(query)))
