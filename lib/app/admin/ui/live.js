// Runs in the browser. It fetches the current page again and applies the differences.

/** Milliseconds between the end of one request and the next. */
const INTERVAL = 2000;
const TIMEOUT = 15_000;
/** Milliseconds from the last keystroke to the search. */
const TYPING_DELAY = 200;

const toggle = document.getElementById("live");
const outage = document.getElementById("outage");
let timer;
let request;

function schedule(delay) {
  clearTimeout(timer);
  timer = setTimeout(refresh, delay);
}

async function refresh() {
  request?.abort();
  const own = request = new AbortController();
  const deadline = setTimeout(() => own.abort(), TIMEOUT);
  let problem = "";
  try {
    // `location.href` may contain credentials, which `fetch` rejects.
    const url = location.origin + location.pathname + location.search;
    const response = await fetch(url, { signal: own.signal });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (request !== own) return;
    if (!apply(page)) problem = `Pinnace answered with status ${response.status}.`;
  } catch {
    if (request !== own) return;
    problem = "Cannot reach Pinnace.";
  } finally {
    clearTimeout(deadline);
  }
  const text = problem && `${problem} This page is out of date.`;
  if (outage.textContent !== text) outage.textContent = text;
  if (toggle.checked && !document.hidden) schedule(INTERVAL);
}

/** Returns false if the response is not one of our pages, such as a proxy's error. */
function apply(page) {
  const [shown, next] = [document, page].map((one) => one.querySelectorAll("[data-live]"));
  if (shown.length !== next.length) return false;
  document.title = page.title;
  keepingFocus(() => shown.forEach((element, at) => patch(element, next[at])));
  return true;
}

/** Returns what a link opens or a button copies. */
function targetOf(element) {
  const isCopy = element.matches("[data-copy]");
  return isCopy ? element.previousElementSibling.textContent : element.getAttribute("href");
}

/** When rows change places, a patch gives the focused link the target of another row. */
function keepingFocus(change) {
  const focused = document.activeElement;
  const [target, text] = [targetOf(focused), focused.textContent];
  change();
  if (target === null || (focused.isConnected && targetOf(focused) === target)) return;
  const alike = [...document.querySelectorAll("a, [data-copy]")]
    .filter((one) => targetOf(one) === target);
  const moved = alike.find((one) => one.textContent === text) ?? alike[0];
  if (moved === undefined) focused.blur();
  else moved.focus({ preventScroll: true });
}

/** Changes only the nodes that differ, which keeps focus, selection, input and open details. */
function patch(node, next) {
  if (node.nodeName !== next.nodeName) return node.replaceWith(next);
  if (node.isEqualNode(next) || node.nodeName === "INPUT") return;
  if (node.nodeType !== Node.ELEMENT_NODE) return void (node.nodeValue = next.nodeValue);
  for (const name of node.getAttributeNames()) {
    if (name !== "open" && !next.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) node.setAttribute(name, value);
  const [children, wanted] = [[...node.childNodes], [...next.childNodes]];
  wanted.forEach((child, at) => children[at] ? patch(children[at], child) : node.append(child));
  for (const extra of children.slice(wanted.length)) extra.remove();
}

document.addEventListener("input", ({ target }) => {
  if (target === toggle) return toggle.checked ? schedule(0) : clearTimeout(timer);
  const fields = [...new FormData(target.form)].filter(([, value]) => value !== "");
  const query = fields.length === 0 ? "" : `?${new URLSearchParams(fields)}`;
  // The answer to an earlier request would postpone the search until the next refresh.
  request?.abort();
  request = undefined;
  history.replaceState(null, "", new URL(location.pathname + query, document.URL));
  schedule(TYPING_DELAY);
});

document.addEventListener("visibilitychange", () => {
  if (toggle.checked && !document.hidden) schedule(0);
});

document.addEventListener("click", async ({ target }) => {
  if (!target.matches("[data-copy]")) return;
  await navigator.clipboard.writeText(target.previousElementSibling.textContent);
  target.textContent = "Copied";
});

// Browsers offer the clipboard only on HTTPS and loopback.
document.body.classList.toggle("can-copy", navigator.clipboard !== undefined);
if (document.querySelector("main[data-live=never]") === null) {
  toggle.parentElement.hidden = false;
  schedule(INTERVAL);
} else toggle.checked = false;
