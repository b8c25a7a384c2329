// The kernel keeps the destination of an unanswered connection for two minutes, and kube-proxy doesn't clear
// it. A new connection from the same source port then goes to the dead pod, although it has left the Service.

/** A connection through a Service that hasn't been answered. `key` identifies it. */
export type PendingConnection = { readonly key: string; readonly backend: string }

const UNANSWERED_CONNTRACK_ENTRY =
  / SYN_SENT (src=\S+ dst=(\S+) sport=\d+ dport=\d+) \[UNREPLIED\] src=([\da-f.:]+) /

/** Parses the output of `conntrack -L`, and keeps the connections whose destination was rewritten. */
export const parsePendingConnections = (output: string): readonly PendingConnection[] =>
  output.split('\n').flatMap((line) => {
    const [, key, destination, backend] = UNANSWERED_CONNTRACK_ENTRY.exec(line) ?? []
    return key === undefined || backend === undefined || backend === destination ? [] : [{ key, backend }]
  })

/** Returns the backends that have left the same connection unanswered in two listings. */
export const findDeadBackends = (
  before: readonly PendingConnection[],
  now: readonly PendingConnection[],
): readonly string[] => {
  const earlier = new Set(before.map(({ key }) => key))
  return [...new Set(now.filter(({ key }) => earlier.has(key)).map(({ backend }) => backend))]
}
