// SPDX-License-Identifier: Apache-2.0

import { type ReactNode, useEffect, useRef, useState } from "react";
import { keyOf, link } from "./address";
import { ForecastCards } from "./Forecast";
import { Card, Command, Failure } from "./parts";
import { post } from "./server";
import type { Plan, PlanRequest, Session } from "./types";

interface Progress {
  busy?: "Planning…" | "Applying…";
  plan?: Plan;
  request?: PlanRequest;
  failure?: string;
  applied?: boolean;
}

interface Props {
  session: Session;
  read: (form: FormData) => PlanRequest | Promise<PlanRequest>;
  children: ReactNode;
}

/** PlanForm plans the content of a form, and applies that plan. Each input discards the plan. */
export function PlanForm({ session, read, children }: Props) {
  const [{ busy, plan, request, failure, applied }, setProgress] = useState<Progress>({});
  const running = useRef(new AbortController());
  useEffect(() => () => running.current.abort(), []);

  function restart(progress: Progress) {
    running.current.abort();
    running.current = new AbortController();
    setProgress(progress);
    return running.current.signal;
  }

  async function makePlan(form: FormData) {
    const signal = restart({ busy: "Planning…" });
    try {
      const request = await read(form);
      const plan = await post<Plan>("plan", request, signal);
      if (!signal.aborted) setProgress({ request, plan });
    } catch (error) {
      if (!signal.aborted) setProgress({ failure: (error as Error).message });
    }
  }

  async function apply() {
    const signal = restart({ busy: "Applying…", plan });
    try {
      await post("apply", plan?.id);
      setProgress({ applied: true });
      const cluster = request?.edit ?? request?.create;
      if (cluster && !signal.aborted) location.hash = link(`cluster/${keyOf(cluster)}`);
    } catch (error) {
      setProgress({ failure: (error as Error).message });
    }
  }

  return (
    <>
      <form
        className="card"
        inert={busy === "Applying…"}
        onInput={() => restart({})}
        onSubmit={(event) => {
          event.preventDefault();
          makePlan(new FormData(event.currentTarget));
        }}
      >
        {children}
        <div className="actions">
          <button type="submit" className={plan ? "" : "primary"}>
            Plan
          </button>
          <span className="muted" role="status">
            {busy ?? (plan ? "The plan is below. Nothing has been written." : "A plan writes nothing.")}
          </span>
        </div>
      </form>
      <Failure text={failure} />
      {applied && (
        <p className="notice good" role="status">
          The plan is applied. Follow it in the <a href="#/">fleet</a> or the <a href={link("classes")}>classes</a>.
        </p>
      )}
      {plan && <ForecastCards plan={plan} />}
      {plan &&
        (session.allowWrites ? (
          <div className="actions">
            <button type="button" className={plan.blocked ? "" : "primary"} disabled={!!busy} onClick={apply}>
              {busy ?? (plan.blocked ? "Apply although it is blocked" : "Apply this plan")}
            </button>
          </div>
        ) : (
          <Card title="This page is read-only">
            <p>To apply plans, start it with:</p>
            <Command text="slipway ui --allow-writes" />
          </Card>
        ))}
    </>
  );
}
