import {
  type Action,
  createMessage,
  type PlannerInput,
  type Request,
  type Rule,
  snapshotNameForRequest,
  type Wait,
} from '@drover/protocol'
import { isApiUp } from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { membersOf, firstServerOf, type Member } from '../cluster-state/members.ts'
import { isRunningCurrentConfig } from '../desired-state/host-status.ts'
import {
  anyServerHasSnapshot,
  hasSnapshot,
  isSnapshotRestored,
  pendingBindingsOf,
  postRestoreSnapshotName,
  isRestoring,
} from '../requests.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { snapshotCapableServers, type SnapshotOptions, takeSnapshotAction } from './snapshot-actions.ts'
import { waitEtcdVote, waitForApi, waitIfUnreachable } from '../waits/wait.ts'

/** A snapshot to take and the server to take it on, or null if no server can right now. */
type PendingSnapshot = { readonly snapshot: SnapshotOptions; readonly server: Member | null }

const optionsOf = ({ id, askedBy }: Request): SnapshotOptions => ({
  name: snapshotNameForRequest(id),
  why: createMessage('why.snapshot', { who: askedBy }),
  request: id,
})

/** Returns the snapshots that users requested, each on the best server that hasn't failed to take it. */
const requestedSnapshots = (input: PlannerInput): readonly PendingSnapshot[] =>
  input.requests.flatMap((request) => {
    if (request.kind !== 'snapshot' || request.state !== 'open') return []
    const { failed } = request.params
    const snapshot = optionsOf(request)
    return anyServerHasSnapshot(input, snapshot.name)
      ? []
      : [{ snapshot, server: snapshotCapableServers(input).find(({ id }) => !failed.includes(id)) ?? null }]
  })

/**
 * Returns the snapshot that a restored cluster must take, because its earlier ones were moved aside with the
 * old data. Taking it also counts the restored objects.
 */
const afterRestore = (input: PlannerInput): readonly PendingSnapshot[] => {
  const firstServer = firstServerOf(input)
  if (
    firstServer === undefined ||
    !isRestoring(input) ||
    !isSnapshotRestored(input) ||
    !isRunningCurrentConfig(firstServer)
  )
    return []
  const name = postRestoreSnapshotName(input)
  if (hasSnapshot(input, firstServer, name)) return []
  return [
    {
      snapshot: { name, why: createMessage('why.snapshot.after') },
      server: snapshotCapableServers(input).find(({ id }) => id === firstServer.id) ?? null,
    },
  ]
}

/** Returns the wait that blocks a snapshot: its server is unreachable, the API is down, or no member votes. */
const waitFor = (input: PlannerInput, { server }: PendingSnapshot): Wait | null => {
  const awaited = server ?? membersOf(input, 'server')[0]
  if (awaited === undefined) return null
  const reachWait = waitIfUnreachable(input, awaited)
  if (reachWait !== null) return reachWait
  if (server === null) return waitEtcdVote(awaited)
  // It would name a claim's older volume, and be too new for a later restore to correct that.
  if (input.isIdle !== true && pendingBindingsOf(input).length > 0) return waitForApi(awaited)
  return isOnEtcd(input) || isApiUp(input) ? null : waitForApi(awaited)
}

const decide = (input: PlannerInput, wanted: readonly PendingSnapshot[]): ReturnType<Rule['decide']> => {
  const actions: Action[] = []
  const waits = new Map<string, Wait>()
  for (const one of wanted) {
    const wait = waitFor(input, one)
    if (wait !== null) waits.set(wait.key, wait)
    else if (one.server !== null) actions.push(takeSnapshotAction(input, one.server, one.snapshot))
  }
  return ruleResult(actions, [...waits.values()])
}

/** Takes requested snapshots, and the first snapshot after a restore. On SQLite it waits for the API. */
export const takeSnapshots: Rule = {
  independent: true,
  decide: (input) => decide(input, [...requestedSnapshots(input), ...afterRestore(input)]),
}
