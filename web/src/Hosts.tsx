// SPDX-License-Identifier: Apache-2.0

import { keyOf, link, useAddress } from "./address";
import { matches, Search, States } from "./filters";
import { Badge, Card, Command, Limited, Title } from "./parts";
import { plural, urgentFirst } from "./text";
import type { Host } from "./types";
import { Steps } from "./Why";

export function HostsView({ hosts }: { hosts: Host[] }) {
  const { query } = useAddress();
  const all = hosts.toSorted(urgentFirst);
  const found = all.filter((host) => matches(query, host.state, [keyOf(host), host.address, host.cluster, host.failureDomain, host.system]));
  return (
    <>
      <Title text="Hosts" />
      {all.length === 0 ? (
        <Card title="No Hosts yet">
          <p>Linux machines with SSH can become the nodes of clusters. Add one:</p>
          <Command text="slipway host add USER@ADDRESS" />
        </Card>
      ) : (
        <>
          <States items={all} />
          <search className="filters">
            <Search />
          </search>
          <Card title={plural(found.length, "Host")}>
            <Limited list={found} first={100}>
              {(shown) => (
                <ul className="rows">
                  {shown.map((host) => (
                    <Line key={keyOf(host)} host={host} />
                  ))}
                </ul>
              )}
            </Limited>
          </Card>
        </>
      )}
    </>
  );
}

function Line({ host }: { host: Host }) {
  return (
    <li>
      <div className="spread">
        <span>
          <span className="muted">{host.namespace}/</span>
          <b>{host.name}</b>
        </span>
        {host.cluster && <a href={link(`cluster/${host.namespace}/${host.cluster}`)}>Cluster {host.cluster}</a>}
        <Badge tone={host.tone}>{host.state}</Badge>
      </div>
      <p className="muted">{[host.address, host.failureDomain && `failure domain ${host.failureDomain}`, host.system].filter(Boolean).join(" · ")}</p>
      {host.why && (
        <div className="stack">
          <p className="notice bad">{host.why.cause}</p>
          <Steps steps={host.why.next} />
        </div>
      )}
    </li>
  );
}
