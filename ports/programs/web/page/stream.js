// SPDX-License-Identifier: BSD-3-Clause
// The server-sent event stream. All tabs share one, because browsers allow only six connections per server.

const ADDRESS = "v1/events";
const RETRY_MS = 1000;

/** Opens a stream and returns an object with close(). onOpen() is called after every reconnection too. */
function connect(onEvent, onOpen) {
  let source, timer;
  const open = () => {
    source = new EventSource(ADDRESS);
    source.onopen = onOpen;
    source.onmessage = (message) => onEvent(JSON.parse(message.data));
    source.onerror = () => {
      // EventSource reconnects automatically, unless the response was not an event stream.
      if (source.readyState === EventSource.CLOSED) timer = setTimeout(open, RETRY_MS);
    };
  };
  open();
  return { close: () => (clearTimeout(timer), source.close()) };
}

/** Uses a Web Lock to run the stream in the most recently shown tab, because browsers may suspend hidden ones. If that
 * tab closes, another takes over. */
async function shareAcrossTabs(name, openStream) {
  let held = 0;
  const hold = async (steal) => {
    let stream;
    const onAcquired = () => {
      held++;
      stream = openStream();
      return new Promise(() => {}); // until another tab steals the lock
    };
    await navigator.locks.request(name, { steal }, onAcquired).catch(() => {
      held--;
      stream.close();
    });
  };
  const checkVisibility = () => document.hidden || held > 0 || hold(true);
  document.addEventListener("visibilitychange", checkVisibility);
  checkVisibility();
  for (;;) await hold(false);
}

function openWhileShown(openStream) {
  let stream = null;
  const checkVisibility = () => {
    if (document.hidden) stream?.close();
    stream = document.hidden ? null : (stream ?? openStream());
  };
  document.addEventListener("visibilitychange", checkVisibility);
  checkVisibility();
}

/** Calls onEvent(event) for buffered and new events, and onGap() if some may have been missed. */
export function follow(onEvent, onGap) {
  let last = null;
  const deliver = (event) => {
    // Skip the events replayed after a reconnection. Sequence numbers start over when the node restarts.
    const lastSequence = event.instance_id === last?.instance_id ? last.sequence : 0;
    if (event.sequence <= lastSequence || event.type === undefined) return;
    if (event.sequence > lastSequence + 1) onGap();
    last = event;
    onEvent(event);
  };
  // Web Locks are available only in secure contexts (localhost or HTTPS).
  if (!navigator.locks) return openWhileShown(() => connect(deliver, onGap));
  const name = new URL(ADDRESS, location).href;
  const tabs = new BroadcastChannel(name);
  // A tab that has not been shown yet has no older events; it only keeps its list, and so its title, up to date.
  tabs.onmessage = ({ data }) => (last === null ? onGap() : deliver(data));
  const share = (event) => (deliver(event), tabs.postMessage(event));
  shareAcrossTabs(name, () => connect(share, onGap));
}
