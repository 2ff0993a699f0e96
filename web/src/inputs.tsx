// SPDX-License-Identifier: Apache-2.0

import { type ComponentProps, type KeyboardEvent, useId } from "react";
import type { Field, Session } from "./types";

type InputProps = ComponentProps<"input"> & { label: string; help?: string; choices?: string[]; lines?: boolean };

/** submitOnEnter makes a textarea behave like the inputs around it. Shift and Enter adds a line. */
function submitOnEnter(event: KeyboardEvent<HTMLTextAreaElement>) {
  if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
  event.preventDefault();
  event.currentTarget.form?.requestSubmit();
}

const verbatim = { autoComplete: "off", autoCapitalize: "off", autoCorrect: "off", spellCheck: false };

export function Input({ label, help, choices, lines, ...rest }: InputProps) {
  const id = useId();
  const common = { id, name: rest.name, required: rest.required, "aria-describedby": help ? `${id}help` : undefined };
  return (
    <div>
      <label htmlFor={id}>{label}</label>
      {choices ? (
        <select {...common}>
          <option value="">{rest.placeholder ? `keep ${rest.placeholder}` : "not set"}</option>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      ) : lines ? (
        // An input would turn pasted line ends into spaces.
        <textarea rows={1} className={`lines ${rest.type}`} placeholder={rest.placeholder} onKeyDown={submitOnEnter} {...verbatim} {...common} />
      ) : (
        <input {...verbatim} {...rest} {...common} />
      )}
      {help && (
        <small id={`${id}help`} className="muted">
          {help}
        </small>
      )}
    </div>
  );
}

export const Count = (props: InputProps) => <Input type="number" min={0} max={10000} {...props} />;

export function Version({ session, ...rest }: ComponentProps<"input"> & { session: Session }) {
  const id = useId();
  return (
    <>
      <Input label="Kubernetes version" name="version" list={id} {...rest} />
      <datalist id={id}>
        {session.versions?.map((version) => (
          <option key={version} value={version} />
        ))}
      </datalist>
    </>
  );
}

const hints: Record<string, string> = { array: "a list, such as [a, b]", object: "an object, such as {a: b}" };

export function Variables({ fields }: { fields?: Field[] }) {
  return (
    fields && (
      <fieldset>
        <legend>Variables</legend>
        <div className="fields">
          {fields.map((field) => (
            <Input
              key={field.path}
              name={`variable:${field.path}`}
              label={field.path}
              required={field.required}
              choices={field.choices}
              placeholder={field.present}
              help={[field.required && "required", field.description, hints[field.type]].filter(Boolean).join("; ")}
              type={field.password ? "password" : field.type === "integer" ? "number" : "text"}
              lines={field.type !== "integer"}
              min={field.minimum}
              max={field.maximum}
            />
          ))}
        </div>
      </fieldset>
    )
  );
}

function filled(form: FormData, prefix: string) {
  return [...form]
    .filter(([name, value]) => name.startsWith(prefix) && value !== "")
    .map(([name, value]) => [name.slice(prefix.length), String(value)] as const);
}

export const textIn = (form: FormData, name: string) => String(form.get(name) ?? "").trim();
export const countsIn = (form: FormData, prefix: string) => Object.fromEntries(filled(form, prefix).map(([name, value]) => [name, Number(value)]));
export const valuesIn = (form: FormData) => filled(form, "variable:").map((pair) => pair.join("="));
