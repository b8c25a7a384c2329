import {
  type Action,
  type PlanInput,
  type Request,
  type Rule,
  say,
  snapshotOfRequest,
  type Wait,
} from '@drover/protocol'
import { isApiUp } from '../servers/api-up.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { serversInTurn } from '../servers/in-turn.ts'
import { type Member, seedOf } from '../servers/members.ts'
import { isRunning } from '../actions/prepared.ts'
import { firstAfter, hasSnapshot, isHeld, isSnapshotInPlace, restoreOf } from '../requests.ts'
import { ruleResult } from './rule-result.ts'
import { snapshotServers } from '../servers/snapshot-servers.ts'
import { takeAction, type Taking } from '../actions/take-action.ts'
import { waitApi, waitMember, waitReach } from '../waits/wait.ts'

/** A snapshot to take and the server to take it on, or null if no server can right now. */
type Wanted = { readonly taking: Taking; readonly server: Member | null }

const takingOf = ({ id, askedBy }: Request): Taking => ({
  name: snapshotOfRequest(id),
  why: say('why.snapshot', { who: askedBy }),
  request: id,
})

/** Returns the snapshots that users requested, each on the best server that hasn't failed to take it. */
const asked = (input: PlanInput): readonly Wanted[] =>
  input.requests.flatMap((request) => {
    if (request.kind !== 'snapshot' || request.state !== 'open') return []
    const { failed } = request.params
    const taking = takingOf(request)
    return isHeld(input, taking.name)
      ? []
      : [{ taking, server: snapshotServers(input).find(({ id }) => !failed.includes(id)) ?? null }]
  })

/**
 * Earlier snapshots are set aside with the old data, so a restored cluster takes a new one, which also counts
 * the restored objects.
 */
const afterRestore = (input: PlanInput): readonly Wanted[] => {
  const seed = seedOf(input)
  if (seed === undefined || restoreOf(input) === undefined || !isSnapshotInPlace(input) || !isRunning(seed))
    return []
  const name = firstAfter(input)
  if (hasSnapshot(input, seed, name)) return []
  return [
    {
      taking: { name, why: say('why.snapshot.after') },
      server: snapshotServers(input).find(({ id }) => id === seed.id) ?? null,
    },
  ]
}

/**
 * Returns the wait that blocks a snapshot: its server is unreachable, the API is down, or no member votes.
 */
const waitFor = (input: PlanInput, { server }: Wanted): Wait | null => {
  const awaited = server ?? serversInTurn(input)[0]
  if (awaited === undefined) return null
  const unreached = waitReach(input, awaited)
  if (unreached !== null) return unreached
  if (server === null) return waitMember(awaited)
  return isOnEtcd(input) || isApiUp(input) ? null : waitApi(awaited)
}

const decide = (input: PlanInput, wanted: readonly Wanted[]): ReturnType<Rule['decide']> => {
  const actions: Action[] = []
  const waits = new Map<string, Wait>()
  for (const one of wanted) {
    const wait = waitFor(input, one)
    if (wait !== null) waits.set(wait.key, wait)
    else if (one.server !== null) actions.push(takeAction(input, one.server, one.taking))
  }
  return ruleResult(actions, [...waits.values()])
}

/** Takes requested snapshots, and the first snapshot after a restore. On SQLite it waits for the API. */
export const takeSnapshots: Rule = {
  independent: true,
  decide: (input) => decide(input, [...asked(input), ...afterRestore(input)]),
}
