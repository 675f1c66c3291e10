// SPDX-License-Identifier: Apache-2.0
// Forms, the filters of lists, and files for the user. Filters are parameters of the URL.
import { linkTo } from "./links.js";
import { idOfName, isId, listNames, nameOf } from "./names.js";
import { goTo, parameterOf, withParameters } from "./place.js";
import { type Content, failure, make } from "./view.js";

export interface Filter {
  /** Its parameter. */
  name: string;
  label: string;
  kind: "text" | "date" | "account";
}

/** Shows in `status` what `action` throws. */
export async function attempt(status: HTMLElement, action: () => unknown): Promise<void> {
  status.role = "status";
  status.replaceChildren();
  try {
    await action();
  } catch (error) {
    status.replaceChildren(failure(error));
  }
}

export function field(label: string, properties: Partial<HTMLInputElement>): HTMLElement {
  const plain = { autocomplete: "off", autocapitalize: "none", spellcheck: false };
  return make("label", make("small", label), Object.assign(make("input"), plain, properties));
}

export function formOf(
  fields: Content[],
  verb: string,
  submit: (values: FormData) => void,
): HTMLElement {
  const status = make("div");
  const form = make("form.fields", ...fields, make("button", verb), status) as HTMLFormElement;
  form.onsubmit = (event) => {
    event.preventDefault();
    attempt(status, () => submit(new FormData(form)));
  };
  return form;
}

function filterField({ name, label, kind }: Filter): HTMLElement {
  const value = parameterOf(name) ?? "";
  if (kind === "text") return field(label, { name, value });
  if (kind === "date") return field(label, { name, value, type: "date", max: "9999-12-31" });
  const element = field(label, { name, value: nameOf(value) ?? value, placeholder: "Name or id" });
  const choices = make("datalist", ...listNames().map((each) => make("option", each.name)));
  choices.id = `choices-${name}`;
  element.lastElementChild?.setAttribute("list", choices.id);
  element.append(choices);
  return element;
}

/** The URL gets the id, so that a link means the same account to a colleague. */
function resolveAccount(text: string): string {
  const id = idOfName(text) ?? text.trim().toLowerCase();
  if (id === "" || isId(id)) return id;
  throw new Error(`"${text}" is none of your names, and no id of 64 digits.`);
}

/** The account that a filter names. */
export function accountOf(filter: string): string | undefined {
  const id = parameterOf(filter);
  if (id === undefined || isId(id)) return id;
  throw new Error(`The ${filter} in this link is no id of 64 digits.`);
}

/** Other filters take `list` back to its first page. */
export function filterForm(list: string, filters: Filter[]): HTMLElement {
  const fragmentWith = (read: (filter: Filter) => string) =>
    withParameters({ ...Object.fromEntries(filters.map((f) => [f.name, read(f)])), [list]: "" });
  const form = formOf(filters.map(filterField), "Show", (values) => {
    const read = ({ name, kind }: Filter) =>
      kind === "account" ? resolveAccount(`${values.get(name)}`) : `${values.get(name)}`;
    goTo(fragmentWith(read));
  });
  const cleared = fragmentWith(() => "");
  if (hasFilter(filters)) form.lastElementChild?.before(linkTo(cleared, "Clear"));
  return form;
}

export const hasFilter = (filters: Filter[]) => filters.some(({ name }) => parameterOf(name));
