// The list of maintenances and overrides.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { changeWords, glyph, overrideOf, wholeDuration } from "./words.js";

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
    const { title, button } = changeWords(member.name, false, isMaintenance);
    setText(item.lastElementChild, button);
    item.lastElementChild.ariaLabel = title;
    item.lastElementChild.onclick = () => change.clear(member.id);
  });
}

function newItem(member) {
  const item = create("li", "", member ? "" : "None.");
  if (!member) return item;
  const button = create("button");
  button.type = "button";
  item.append(create("span"), button);
  return item;
}
