// SPDX-License-Identifier: BSD-3-Clause
// Events as they come. All tabs share one stream, because a browser opens no more than six connections to a server, and
// a stream keeps one for itself.

const ADDRESS = "v1/events";
const RETRY_MS = 1000;

/** Begins a stream; close() ends it. take(event) gets what comes; began() is called each time the server answers. */
function connect(take, began) {
  let source, timer;
  const open = () => {
    source = new EventSource(ADDRESS);
    source.onopen = began;
    source.onmessage = (message) => take(JSON.parse(message.data));
    source.onerror = () => {
      // The browser tries again by itself, except after an answer that is no stream.
      if (source.readyState === EventSource.CLOSED) timer = setTimeout(open, RETRY_MS);
    };
  };
  open();
  return { close: () => (clearTimeout(timer), source.close()) };
}

/**
 * The tab that was shown last has the stream, because a browser may halt hidden ones. If that tab closes, another
 * begins its own.
 */
async function shareOne(name, begin) {
  let held = 0;
  const hold = async (steal) => {
    let stream;
    const keep = () => {
      held++;
      stream = begin();
      return new Promise(() => {}); // until another tab steals the lock
    };
    await navigator.locks.request(name, { steal }, keep).catch(() => {
      held--;
      stream.close();
    });
  };
  const look = () => document.hidden || held > 0 || hold(true);
  document.addEventListener("visibilitychange", look);
  look();
  for (;;) await hold(false);
}

function openWhileShown(begin) {
  let stream = null;
  const look = () => {
    if (document.hidden) stream?.close();
    stream = document.hidden ? null : (stream ?? begin());
  };
  document.addEventListener("visibilitychange", look);
  look();
}

/** Events, also those that the node still remembers. missed(): some may have been missed. */
export function follow(take, missed) {
  let last = null;
  const hand = (event) => {
    // After a break the node begins again with what it remembers; after its own restart, with number 1.
    const had = event.instance_id === last?.instance_id ? last.sequence : 0;
    if (event.sequence <= had || event.type === undefined) return;
    if (event.sequence > had + 1) missed();
    last = event;
    take(event);
  };
  // Browsers have locks only for pages from this machine or by HTTPS.
  if (!navigator.locks) return openWhileShown(() => connect(hand, missed));
  const name = new URL(ADDRESS, location).href;
  const tabs = new BroadcastChannel(name);
  // A tab that has not been shown yet has no older events; it only keeps its list, and so its title, up to date.
  tabs.onmessage = ({ data }) => (last === null ? missed() : hand(data));
  const share = (event) => (hand(event), tabs.postMessage(event));
  shareOne(name, () => connect(share, missed));
}
