import {
  type Action,
  isHeld,
  type PlanInput,
  type RequestOf,
  type Rule,
  type Said,
  say,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { configAction } from '../actions/config-action.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { type Member, seedOf } from '../servers/members.ts'
import { absentOlder } from '../servers/older-servers.ts'
import { installAction } from './install-binary.ts'
import { perMember } from './per-member.ts'
import { hasSnapshot, isSnapshotInPlace, restoreOf } from '../requests.ts'
import { heldBy, wantedOf } from '../rotations/held.ts'
import { ruleResult } from './rule-result.ts'
import { waitAbsent } from '../waits/wait-absent.ts'

/**
 * Ensures that the first server has the right k3s binary and config for the snapshot. A host new to the
 * cluster, or with a server token that can't decrypt the snapshot, is first configured in the previous
 * incarnation. It claims the new one only with the restored data.
 */
const prepare = (input: PlanInput, seed: Member): Action | null => {
  const isMember = seed.own.claim?.cluster === input.spec.cluster
  const held = heldBy(input, 'server', wantedOf)
  if (isMember && isHeld(held, seed.own.config?.held)) return installAction(input, seed)
  const incarnation = input.settled.incarnation - 1
  const why = (): Said =>
    isMember ? say('why.config.snapshot-token', { host: seed.name }) : say('why.config', { host: seed.name })
  const asServer = { ...seed, role: 'server' as const }
  const about = { incarnation, seed: seed.id, why, held }
  return installAction(input, seed) ?? configAction(input, asServer, about)
}

/** If the host no longer has the snapshot, it is fetched from the backup first. */
const restore = (input: PlanInput, seed: Member, request: RequestOf<'restore'>): Action => {
  const { cluster } = input.spec
  const { incarnation } = input.settled
  const { fetch, snapshot, sha256 } = request.params
  const { id } = request
  if (fetch !== undefined && !hasSnapshot(input, seed, fetch.name)) {
    return makeAction(
      ['snapshot.fetch', seed.id],
      { snapshot: fetch, request: id },
      say('why.snapshot.fetch', { host: seed.name }),
    )
  }
  const params = {
    snapshot,
    sha256,
    cluster,
    incarnation,
    seed: seed.id,
    datastore: isOnEtcd(input) ? ('etcd' as const) : ('sqlite' as const),
    request: id,
  }
  return makeAction(['k3s.restore', seed.id], params, say('why.restore', { who: request.askedBy }))
}

/**
 * Replaces the first server's data with the requested snapshot. Other rules are suspended until then, and
 * bring the cluster up afterwards. On etcd the other members keep running meanwhile, so a bad snapshot loses
 * nothing.
 */
export const serveRestore: Rule = {
  independent: false,
  decide: (input) => {
    const request = restoreOf(input)
    const seed = seedOf(input)
    if (request === undefined || seed === undefined || isSnapshotInPlace(input)) return { kind: 'done' }
    const absent = waitAbsent(absentOlder(input, request))
    if (absent.length > 0) return ruleResult([], absent)
    return perMember(input, [seed], () => ({ action: prepare(input, seed) ?? restore(input, seed, request) }))
  },
}
