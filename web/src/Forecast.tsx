// SPDX-License-Identifier: Apache-2.0

import { Badge, Card, Limited, Notes } from "./parts";
import { plural, withKeys } from "./text";
import type { Action, Change, ChartForecast, ClassForecast, Plan, Way } from "./types";

export function ForecastCards({ plan }: { plan: Plan }) {
  const { changes, charts, classes, losses, mistakes, notes, settings, unrest, warnings, ways } = plan.forecast;
  return (
    <>
      {losses && (
        <Card title="Losses">
          <Limited list={losses} first={10}>
            {(shown) => <Notes list={shown} className="notice bad" />}
          </Limited>
        </Card>
      )}
      <Notes list={classes?.mistakes ?? mistakes} className="notice bad" />
      {unrest && <p className="notice warn">The forecast is incomplete: {unrest}.</p>}
      {warnings && (
        <Card title="Warnings">
          <Limited list={warnings} first={10}>
            {(shown) => <Notes list={shown} className="notice warn" />}
          </Limited>
        </Card>
      )}
      <Card title="Changes">
        <Changes changes={changes} />
      </Card>
      {settings && (
        <Card title="Settings">
          <Limited list={settings} first={10}>
            {(shown) => <Notes list={shown} className="" />}
          </Limited>
        </Card>
      )}
      {classes ? (
        <Effects forecast={classes} />
      ) : (
        <>
          <Result plan={plan} />
          {ways && (
            <Card title="Ways of the machines">
              <Ways ways={ways} />
            </Card>
          )}
          <Actions plan={plan} />
        </>
      )}
      {charts?.map((chart) => (
        <Releases key={chart.chart} forecast={chart} />
      ))}
      {notes && (
        <Card title="Notes">
          <Limited list={notes} first={10}>
            {(shown) => <Notes list={shown} />}
          </Limited>
        </Card>
      )}
    </>
  );
}

const valueText = (value: unknown) => (typeof value === "string" ? value : (JSON.stringify(value) ?? "not set"));

function Changed({ change }: { change: Change }) {
  return (
    <li>
      <b>{change.object}</b> {!change.fields && <Badge tone={change.new ? "good" : "neutral"}>{change.new ? "new" : "unchanged"}</Badge>}
      {change.fields?.map((field) => (
        <p key={field.path}>
          <code>
            {field.path}: <del className="bad">{valueText(field.from)}</del> → <ins className="good">{valueText(field.to)}</ins>
          </code>
        </p>
      ))}
    </li>
  );
}

function Changes({ changes }: { changes: Change[] | null }) {
  return (
    <Limited list={withKeys(changes)} first={20}>
      {(shown) => (
        <ul className="rows">
          {shown.map(([key, change]) => (
            <Changed key={key} change={change} />
          ))}
        </ul>
      )}
    </Limited>
  );
}

function Waves({ waves }: { waves: string[][] | null }) {
  return (
    <Limited list={withKeys(waves)} first={10}>
      {(shown) => (
        <ol className="steps">
          {shown.map(([key, wave]) => (
            <li key={key}>{wave.join(", ")}</li>
          ))}
        </ol>
      )}
    </Limited>
  );
}

function Releases({ forecast }: { forecast: ChartForecast }) {
  const { chart, releases, stopped, waiting, waves } = forecast;
  return (
    <Card title={`Releases of ${chart}`}>
      {stopped && <p className="notice bad">Blocked: {stopped}</p>}
      {waiting && <p className="notice warn">Not complete: {waiting}</p>}
      {!releases && !waiting && <p>No release changes.</p>}
      {withKeys(releases ?? null).map(([key, effect]) => (
        <div key={key}>
          <p>
            <b>{effect.clusters?.join(", ")}</b>: {effect.summary}
          </p>
          {effect.problem && <p className="notice bad">This fails: {effect.problem}</p>}
          {effect.unknown && <p className="notice warn">The difference is unknown, because {effect.unknown}</p>}
          {effect.removed && <p className="notice warn">Deleted: {effect.removed.join(", ")}</p>}
          {effect.changes && <Changes changes={effect.changes} />}
        </div>
      ))}
      {waves && <p>Waves:</p>}
      {waves && <Waves waves={waves} />}
    </Card>
  );
}

function Ways({ ways }: { ways: Way[] }) {
  return (
    <Limited list={withKeys(ways)} first={12}>
      {(shown) => (
        <ul className="rows">
          {shown.map(([key, way]) => (
            <li key={key}>
              <b>{way.object}</b>: <span className={way.inPlace ? "way" : "way bad"}>{way.text}</span>
              {way.warnings && <p className="notice warn">{way.warnings.join(" ")}</p>}
            </li>
          ))}
        </ul>
      )}
    </Limited>
  );
}

function toneOf(action: Action) {
  return (action.target.startsWith("Machine ") && { create: "good", delete: "bad" }[action.do]) || "";
}

function Actions({ plan }: { plan: Plan }) {
  const actions = plan.forecast.actions ?? [];
  const count = (tone: string) => plural(actions.filter((action) => toneOf(action) === tone).length, "machine");
  return (
    <Card title="Steps, in order">
      <p>
        {plan.forecast.unrest ? "The part shown here" : "This"} creates {count("good")} and deletes {count("bad")}, including any change that is already in
        progress.
      </p>
      {actions.length > 0 && (
        <Limited list={withKeys(actions)} first={40}>
          {(shown) => (
            <ol className="steps">
              {shown.map(([at, action]) => (
                <li key={at}>
                  <span className={toneOf(action)}>{plan.steps?.[at]}</span> <span className="muted">({action.reason})</span>
                </li>
              ))}
            </ol>
          )}
        </Limited>
      )}
      {actions.some((action) => action.invented) && <p className="muted">* is named after an object that does not exist yet, so its final name will differ.</p>}
    </Card>
  );
}

function Result({ plan }: { plan: Plan }) {
  const { open = [], reached } = plan.forecast;
  return (
    open.length + (reached?.length ?? 0) > 0 && (
      <Card title="Result">
        <Limited list={open.map((one) => `${one.object}: ${one.outcome} (${one.reason}) ${one.message ?? ""}`)} first={3}>
          {(shown) => <Notes list={shown} className={plan.blocked ? "notice bad" : "notice warn"} />}
        </Limited>
        <Limited list={reached ?? []} first={12}>
          {(shown) => (
            <ul>
              {shown.map((one) => (
                <li key={one.object}>
                  <b>{one.object}</b>: {one.text}
                </li>
              ))}
            </ul>
          )}
        </Limited>
      </Card>
    )
  );
}

function Effects({ forecast }: { forecast: ClassForecast }) {
  const effects = (forecast.clusters ?? []).toSorted((a, b) => Number(!a.refused) - Number(!b.refused));
  return (
    <>
      <Card title={`Effects on ${plural(effects.length, "cluster")}`}>
        <Limited list={effects} first={10}>
          {(shown) => (
            <ul className="rows">
              {shown.map((effect) => (
                <li key={effect.cluster}>
                  <b>{effect.cluster}</b>{" "}
                  {effect.refused ? (
                    <p className="notice bad">Refused: {effect.refused}</p>
                  ) : (
                    `replaces ${plural(effect.replacedControlPlaneMachines, "control-plane machine")} and ${plural(effect.replacedWorkers, "worker")}`
                  )}
                  {effect.ways && <Ways ways={effect.ways} />}
                  <Notes list={effect.changes} />
                  {effect.postponed && <p>Changes that wait for an upgrade are not shown ({effect.postponed}).</p>}
                </li>
              ))}
            </ul>
          )}
        </Limited>
      </Card>
      {forecast.rollouts?.map((rollout) => (
        <Card key={rollout.class} title={`Waves of ${rollout.class}`}>
          <Waves waves={rollout.waves} />
          {rollout.stopped && (
            <p className="notice bad">
              The change {rollout.stoppedInWave ? `stops in wave ${rollout.stoppedInWave}` : "does not start"}: {rollout.stopped}.
            </p>
          )}
        </Card>
      ))}
    </>
  );
}
