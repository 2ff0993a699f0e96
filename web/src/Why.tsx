// SPDX-License-Identifier: Apache-2.0

import { Card, Command, Notes } from "./parts";
import { withKeys } from "./text";
import type { Step, Why } from "./types";

export function WhyCard({ why, tone }: { why: Why; tone: string }) {
  return (
    <Card title={why.ready ? `${why.object} is ready` : `Why ${why.object} is not ready`} tone={why.ready ? "" : tone}>
      {why.chain && (
        <ol className="chain">
          {why.chain.map((one, at) => (
            <li key={one.object}>
              {at > 0 && "because of "}
              <b>{one.object}</b>{" "}
              <span className="muted" title={one.message}>
                {one.status}
              </span>
            </li>
          ))}
        </ol>
      )}
      {why.cause && (
        <>
          <p className={`notice ${tone}`}>
            <b>Root cause:</b> {why.cause}
          </p>
          <p>
            {why.needsAction
              ? "This needs action. Next:"
              : why.replacement
                ? `No action is needed: ${why.replacement}.`
                : "The controllers continue when this is resolved. For details:"}
          </p>
        </>
      )}
      <Steps steps={why.next} />
      <Notes list={why.warnings} className="notice warn" />
      <Notes list={why.notes} />
    </Card>
  );
}

export function Steps({ steps }: { steps?: Step[] }) {
  return withKeys(steps).map(([key, step]) =>
    step.command ? (
      <Command key={key} text={step.text} />
    ) : (
      <p key={key} className="muted">
        {step.text}
      </p>
    ),
  );
}
