// The list of overrides.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { glyph, overrideOf, wholeDuration } from "./words.js";

/** Show whether overrides can be changed from this page. */
export function setUpOverrides(hello) {
  setAttribute(document.body, "data-changes", hello.changes);
  byId("no-changes").hidden = hello.changes !== "none";
}

/** Update the list of active overrides. `change` opens the dialog. */
export function drawOverrides(view, change) {
  const overridden = view.members.filter(overrideOf);
  const items = overridden.length ? overridden : [null];
  updateChildren(byId("overrides"), items, (member) => member?.id ?? "", newItem, (item, member) => {
    if (!member) return;
    const { state, author, reason, expires_in_seconds: seconds, until_online: isMaintenance } = overrideOf(member);
    setText(item.firstElementChild,
      `${member.name}: ${glyph(state)} ${isMaintenance ? "maintenance" : state} by ${author}, expires in ${wholeDuration(seconds)}: ${reason}`);
    item.lastElementChild.ariaLabel = `Clear the override for ${member.name}`;
    item.lastElementChild.onclick = () => change.clear(member.id);
  });
}

function newItem(member) {
  const item = create("li", "", member ? "" : "No overrides.");
  if (!member) return item;
  const button = create("button", "", "Clear");
  button.type = "button";
  item.append(create("span"), button);
  return item;
}
