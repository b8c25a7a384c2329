import { type PlanInput, render, type Rotation, ROTATIONS, type Rule, say } from '@drover/protocol'
import { isOnEtcd } from '../servers/datastore.ts'
import { serversInTurn } from '../servers/in-turn.ts'
import { type Member, membersOf } from '../servers/members.ts'
import { perMember } from './per-member.ts'
import { lacks } from '../actions/prepared.ts'
import { freeName, isHeld, isOfKind, restoreOf } from '../requests.ts'
import { ROTATION_KINDS } from '../rotations/index.ts'
import { snapshotServers } from '../servers/snapshot-servers.ts'
import { needsRestart } from '../actions/start-action.ts'
import { takeAction, takerOf, type Taking } from '../actions/take-action.ts'
import { snapshotBefore } from '../upgrade/way-back.ts'
import { heldByWindow } from '../upgrade/window.ts'

/**
 * A requested rotation counts as pending until the server restarts, because the new tokens are on its disk
 * before that.
 */
const underWay = (input: PlanInput, server: Member): Rotation | undefined => {
  const asked = input.requests.filter(isOfKind('rotate')).find(({ state }) => state === 'open')
  return asked !== undefined && needsRestart(input, server)
    ? asked.params.what
    : ROTATIONS.find((one) => ROTATION_KINDS[one].isBehind(input, server))
}

/** Returns the snapshot needed before any server restarts for a rotation. */
const owedForRotation = (input: PlanInput, server: Member): Taking | null => {
  const what = underWay(input, server)
  if (what === undefined) return null
  const revision = String(input.settled.rotated?.[what] ?? 0)
  const name = freeName(input, `before-${what}-${revision}-${String(input.settled.incarnation)}`)
  const why = say('why.snapshot.rotate', { what: render(say(ROTATION_KINDS[what].name)) })
  return isHeld(input, name) ? null : { name, why }
}

/**
 * Returns the snapshot needed before a server restarts with another k3s version, which would write to its
 * datastore.
 */
const owedForVersion = (input: PlanInput, server: Member): Taking | null => {
  const { binary, k3s } = server.own
  const [have, want] = [k3s?.runs, binary?.version]
  if (
    have === undefined ||
    want === undefined ||
    have === want ||
    !needsRestart(input, server) ||
    lacks(input, server) !== null
  )
    return null
  const name = freeName(input, snapshotBefore(want, input.settled.incarnation))
  return isHeld(input, name) ? null : { name, why: say('why.snapshot.first', { have, want }) }
}

const owed = (input: PlanInput, server: Member): Taking | null =>
  owedForVersion(input, server) ?? owedForRotation(input, server)

/**
 * Picks the server that takes the snapshot: the one about to restart, or on etcd another one if that isn't
 * voting.
 */
const giverOf = (input: PlanInput, server: Member, { name }: Taking): Member | undefined =>
  takerOf(input, name) ??
  (!isOnEtcd(input) || server.membership === 'voter' ? server : snapshotServers(input)[0])

/**
 * Takes a snapshot before any server restarts for an upgrade or rotation. It doesn't wait for the API, since
 * the new version may be the fix, and is skipped if no etcd member votes. An upgrade with a window takes it
 * when the window opens.
 */
export const snapshotFirst: Rule = {
  independent: false,
  decide: (input) => {
    // During a restore, the data already comes from a snapshot.
    if (restoreOf(input) !== undefined) return { kind: 'done' }
    const servers = isOnEtcd(input) ? serversInTurn(input) : membersOf(input, 'server')
    const later = heldByWindow(input, servers)
    const [first] = servers.flatMap((server) => {
      const taking = later.includes(server) ? null : owed(input, server)
      const giver = taking === null ? undefined : giverOf(input, server, taking)
      return taking === null || giver === undefined ? [] : [{ taking, giver }]
    })
    if (first === undefined) return { kind: 'done' }
    return perMember(input, [first.giver], () => ({ action: takeAction(input, first.giver, first.taking) }))
  },
}
