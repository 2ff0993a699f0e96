// SPDX-License-Identifier: Apache-2.0

import { link } from "./address";
import { Badge, Bar, Card, Limited, Time } from "./parts";
import { compare, duration } from "./text";
import type { Life } from "./types";

const steps = ["created", "booted", "joined", "ready", "drained", "gone"] as const;

export function Machines({ cluster, lives }: { cluster: string; lives: Life[] }) {
  const rank = (life: Life) => ["bad", "busy", "good", "neutral"].indexOf(life.tone);
  const first = 30;
  return (
    <Card title="Machines">
      {lives.length === 0 && <p className="muted">None yet.</p>}
      <Limited list={lives.length > first ? lives.toSorted((a, b) => rank(a) - rank(b)) : lives} first={first}>
        {(shown) => (
          <ul className="rows">
            {shown.map((life) => (
              <TimeLine key={life.name + life.created} cluster={cluster} life={life} />
            ))}
          </ul>
        )}
      </Limited>
    </Card>
  );
}

function TimeLine({ cluster, life }: { cluster: string; life: Life }) {
  return (
    <li className={`life ${life.tone}`}>
      <div>
        <b>{life.name}</b>
        <div className="muted">
          {life.controlPlane ? "control plane" : "worker"} · {life.version}
          {life.tone === "bad" && (life.update ? " · needs attention" : " · not ready")}
        </div>
        {!life.gone && (
          <div className="actions muted">
            {life.addresses && <span>{life.addresses}</span>}
            {life.host && <span>Host {life.host}</span>}
            <a aria-label={`Logs of ${life.name}`} href={link(`cluster/${cluster}/logs`, { machine: life.name })}>
              Logs
            </a>
            <a aria-label={`YAML of ${life.name}`} href={link(`cluster/${cluster}/yaml`, { object: `Machine/${life.name}` })}>
              YAML
            </a>
          </div>
        )}
        {life.update && <small>{life.update}</small>}
      </div>
      <ol>
        {steps.map((step) => {
          const at = life[step];
          const starting = step === "booted" || step === "joined" || step === "ready";
          return (
            <li key={step} className={at ? "reached" : ""}>
              {step} <span>{!at ? "–" : starting ? `+${duration(Date.parse(at) - Date.parse(life.created))}` : <Time at={at} />}</span>
            </li>
          );
        })}
      </ol>
    </li>
  );
}

export function Versions({ lives, desired }: { lives: Life[]; desired: string }) {
  return (
    <Card title="Versions">
      {["Control plane", "Workers"].map((title, at) => {
        const present = lives.filter((life) => !life.gone && life.controlPlane === (at === 0)).sort((a, b) => compare(b.version, a.version));
        const parts = [...Map.groupBy(present, (life) => life.version)].map(([version, group]) => ({
          version,
          count: group.length,
          tone: version.replace("v", "") === desired.replace("v", "") ? "good" : "neutral",
        }));
        return (
          <div key={title}>
            <div className="spread">
              <span>{title}</span>
              {parts.length === 0 && <span className="muted">none</span>}
              {parts.map((part) => (
                <Badge key={part.version} tone={part.tone}>
                  {part.count} × {part.version || "unknown"}
                </Badge>
              ))}
            </div>
            <Bar parts={parts} />
          </div>
        );
      })}
    </Card>
  );
}
