import type { PlanInput, Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { needsRestart } from '../actions/start-action.ts'
import {
  DATASTORE_KINDS,
  type DatastoreKind,
  IN_DATASTORE,
  nextOf,
  presentOf,
  wantedOf,
} from '../rotations/held.ts'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { votelessBeside } from '../servers/in-turn.ts'
import { type Member, seedOf, stayersOf } from '../servers/members.ts'
import { waitApi } from '../waits/wait.ts'
import { waitQuorum } from '../waits/wait-quorum.ts'
import { type HostDecision, perMember } from './per-member.ts'

const rotate = (input: PlanInput, server: Member, what: DatastoreKind): HostDecision => {
  if (!isApiUp(input)) return { wait: waitApi(server) }
  const silent = isOnEtcd(input) ? votelessBeside(input, server.id) : []
  if (silent.length > 0) return { wait: waitQuorum(input, server, { silent, code: 'wait.quorum' }) }
  const { spec, settled } = input
  const params = {
    cluster: spec.cluster,
    incarnation: settled.incarnation,
    what,
    to: nextOf(input, what),
  }
  return { action: makeAction(['k3s.rotate', server.id], params, IN_DATASTORE[what].why) }
}

/**
 * Rotates a credential in the datastore first, from one server while all are up. The other servers receive it
 * before any of them restarts. Every server must have started with one change before the next is made.
 */
export const rotateDatastore: Rule = {
  independent: false,
  decide: (input) => {
    const seed = seedOf(input)
    const what = DATASTORE_KINDS.find((kind) => presentOf(input, kind) !== wantedOf(input, kind))
    if (seed === undefined || what === undefined) return { kind: 'done' }
    if (stayersOf(input, 'server').some((server) => needsRestart(input, server))) return { kind: 'done' }
    return perMember(input, [speakerOf(input, seed)], (server) => rotate(input, server, what))
  },
}
