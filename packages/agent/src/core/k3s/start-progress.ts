import { lastLogMessage } from './log-lines.ts'

/**
 * Maps k3s log messages (observed with v1.36) to the startup stage that they indicate. The last match wins,
 * and the hundreds of other startup lines are ignored.
 */
const STAGES: readonly (readonly [RegExp, string])[] = [
  // A joining k3s server logs these while it waits for etcd. Each wait ends by itself within five minutes,
  // even if another etcd learner is stuck.
  [/too many learner members/, 'another server is joining, and etcd takes only one learner at a time'],
  [/unhealthy cluster/, 'etcd accepts no new member until all voters have been connected for a while'],
  [/^Waiting for other members to finish joining/, 'other servers have to finish joining first'],
  [/not yet been promoted from learner/, 'its etcd member is still a learner, waiting to become a voter'],
  [
    /^Failed to (?:test etcd connection|check local etcd status).*(?:connection refused|handshake failed)/,
    "its etcd isn't responding yet; when it joins, it first has to hear from the others on TCP 2380",
  ],
  // A k3s agent logs this every 2 s while it retries its connection to the server.
  [
    /^(?:Failed to validate connection to cluster|Waiting to retrieve agent configuration)/,
    "its k3s server isn't ready yet",
  ],
  [/^Preparing data dir /, 'unpacking its files'],
  [/^(?:Configuring database table|Running startup VACUUM)/, 'preparing its SQLite database'],
  [/^Reconciling bootstrap data/, "fetching the cluster's certificates"],
  [/^generated self-signed CA certificate /, 'creating certificates'],
  [/^Starting etcd for /, 'starting etcd'],
  [/^Adding member /, 'joining etcd'],
  [/^Migrating /, 'moving the data from SQLite to etcd'],
  [/^(?:ETCD server is now running|Running kube-apiserver )/, 'waiting for its API server'],
  // The message names the archive, so each new archive counts as progress and renews the step's time limit.
  [/^Importing images from (?:.*\/)?([^/]{0,100})/, 'importing images from $1'],
  [/^Running kubelet /, 'starting the kubelet'],
  [/^Kube API server is now running/, 'its API server is up; the rest is starting'],
]

const stageOf = (line: string): string | undefined => {
  const message = lastLogMessage([line])
  const [pattern, stage] = STAGES.find(([one]) => one.test(message)) ?? []
  return stage?.replace('$1', () => pattern?.exec(message)?.[1] ?? '')
}

/** Describes what a starting k3s is doing or waiting for. Returns '' if its log doesn't show that. */
export const describeStartProgress = (lines: readonly string[]): string => {
  for (const line of lines.toReversed()) {
    const stage = stageOf(line)
    if (stage !== undefined) return stage
  }
  return ''
}

/** Appends the k3s startup stage to a message, if the log shows one. */
export const withStartProgress = (text: string, lines: readonly string[]): string =>
  [text, describeStartProgress(lines)].filter((part) => part !== '').join(': ')
