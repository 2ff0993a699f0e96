// SPDX-License-Identifier: Apache-2.0

import { keyOf, link, useAddress } from "./address";
import { matches, Search, States } from "./filters";
import { Badge, Card, Command, Limited, Notes, Title } from "./parts";
import { nameOf, plural, urgentFirst, withKeys } from "./text";
import type { Cluster, Settings } from "./types";
import { Steps } from "./Why";

const tones: Record<string, string> = { "too late": "bad", incomplete: "bad", kept: "warn", overridden: "warn", pending: "busy" };

/** SettingsCard shows the values in effect on a cluster. */
export function SettingsCard({ cluster: { summary, settings, heldWaves, settingsHidden } }: { cluster: Cluster }) {
  if (!settings && !heldWaves) return null;
  const linked = (source: string) =>
    /^ClusterSettings\/\S+$/.test(source) && !settingsHidden ? (
      <a href={link("settings", { q: `${summary.namespace}/${nameOf(source)}` })}>{source}</a>
    ) : (
      source
    );
  return (
    <Card title="Settings">
      {settingsHidden && <p className="notice warn">ClusterSettings cannot be listed, so kept, overridden and pending values are not marked.</p>}
      {heldWaves?.map((wave) => (
        <p key={wave.object} className="notice warn">
          {linked(wave.object)} has not reached all its clusters ({wave.reason}): {wave.message}
        </p>
      ))}
      <ul className="rows">
        {withKeys(settings).map(([key, setting]) => (
          <li key={key}>
            <div className="spread">
              <span>
                {setting.field}: <b>{setting.value || "none"}</b> {setting.state && <Badge tone={tones[setting.state] ?? "neutral"}>{setting.state}</Badge>}
              </span>
              <span className="muted">{linked(setting.source)}</span>
            </div>
            <Notes list={setting.notes} />
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function SettingsView({ all }: { all: Settings[] }) {
  const { query } = useAddress();
  const sorted = all.toSorted(urgentFirst);
  const found = sorted.filter((one) => matches(query, one.state, [keyOf(one), one.selection, one.values?.join(" ")]));
  return (
    <>
      <Title text="Settings" />
      {all.length === 0 ? (
        <Card title="No settings yet">
          <p>ClusterSettings choose add-ons, addresses and update strategies for the clusters that they select. Slipway's source has an example:</p>
          <Command text="slipway plan -f examples/production.yaml" />
        </Card>
      ) : (
        <>
          <States items={sorted} />
          <search className="filters">
            <Search />
          </search>
          {found.length === 0 && (
            <p>
              No settings match; they may have been deleted. <a href={link("settings")}>Remove the filters</a>
            </p>
          )}
          <Limited list={found} first={50}>
            {(shown) => shown.map((one) => <ObjectCard key={keyOf(one)} of={one} />)}
          </Limited>
        </>
      )}
    </>
  );
}

function ObjectCard({ of }: { of: Settings }) {
  return (
    <Card
      title={
        <>
          {keyOf(of)} <Badge tone={of.tone}>{of.state}</Badge>
        </>
      }
    >
      <p className="muted">{[of.selection, plural(of.clusters, "cluster"), of.priority && `priority ${of.priority}`].filter(Boolean).join(" · ")}</p>
      {of.message && <p className={of.tone === "good" ? "muted" : `notice ${of.tone}`}>{of.message}</p>}
      <Steps steps={of.next} />
      {of.openWave && (
        <div>
          <h3>In the present wave</h3>
          <Limited list={of.openWave} first={6}>
            {(shown) => (
              <ul className="links">
                {shown.map((name) => (
                  <li key={name}>
                    <a href={link(`cluster/${of.namespace}/${name}`)}>{name}</a>
                  </li>
                ))}
              </ul>
            )}
          </Limited>
        </div>
      )}
      {of.values && (
        <ul className="links" aria-label="Values">
          {of.values.map((value) => (
            <li key={value}>
              <code>{value}</code>
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}
