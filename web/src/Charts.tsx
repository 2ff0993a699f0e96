// SPDX-License-Identifier: Apache-2.0

import { keyOf, link } from "./address";
import { Badge, Card, Command, Limited, Title } from "./parts";
import { plural, urgentFirst } from "./text";
import type { Chart } from "./types";
import { Steps } from "./Why";

export function ChartsView({ charts }: { charts: Chart[] }) {
  return (
    <>
      <Title text="Charts" />
      {charts.length === 0 && (
        <Card title="No charts yet">
          <p>A HelmChartProxy installs a Helm chart on the clusters that it selects. Slipway's source has an example:</p>
          <Command text="slipway plan -f examples/charts.yaml" />
        </Card>
      )}
      {charts.toSorted(urgentFirst).map((chart) => (
        <ChartCard key={keyOf(chart)} chart={chart} />
      ))}
    </>
  );
}

function ChartCard({ chart }: { chart: Chart }) {
  const releases = (chart.releases ?? []).toSorted(urgentFirst);
  return (
    <Card
      title={
        <>
          {keyOf(chart)} <Badge tone={chart.tone}>{chart.state}</Badge>
        </>
      }
    >
      <p className="muted">{[chart.version, plural(releases.length, "release")].filter(Boolean).join(" · ")}</p>
      {chart.message && <p className={`notice ${chart.tone}`}>{chart.message}</p>}
      {chart.why && <Steps steps={chart.why.next} />}
      <Limited list={releases} first={10}>
        {(shown) => (
          <ul className="rows">
            {shown.map((release) => (
              <li key={release.name}>
                <div className="spread">
                  <a href={link(`cluster/${keyOf(release)}`)}>{release.name}</a>
                  <Badge tone={release.tone}>{[release.version, release.state].filter(Boolean).join(" · ")}</Badge>
                </div>
                {release.message && <p className="muted">{release.message}</p>}
              </li>
            ))}
          </ul>
        )}
      </Limited>
    </Card>
  );
}
