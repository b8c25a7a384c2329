import { type PlanInput, type Rule, type RuleResult, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../servers/api-up.ts'
import { isToGrow } from '../servers/datastore.ts'
import { movedConfig } from '../actions/host-config.ts'
import { type Member, seedOf } from '../servers/members.ts'
import { perMember, type HostDecision } from './per-member.ts'
import { lacks } from '../actions/prepared.ts'
import { freeName, hasSnapshot } from '../requests.ts'
import { needsRestart } from '../actions/start-action.ts'
import { takeAction } from '../actions/take-action.ts'
import { waitApi, waitPrepared } from '../waits/wait.ts'

/** The name of the snapshot taken before the migration to etcd. */
export const beforeMove = (incarnation: number): string => `before-etcd-${String(incarnation)}`

const decideHost = (input: PlanInput, seed: Member): HostDecision => {
  const missing = lacks(input, seed)
  if (missing !== null) return { wait: waitPrepared(input, seed, missing) }
  if (!isApiUp(input)) return { wait: waitApi(seed) }
  const { incarnation } = input.settled
  const name = freeName(input, beforeMove(incarnation))
  if (!hasSnapshot(input, seed, name))
    return { action: takeAction(input, seed, { name, why: say('why.snapshot.to-etcd') }) }
  const params = { cluster: input.spec.cluster, incarnation, config: movedConfig(input) }
  return {
    action: makeAction(['k3s.to-etcd', seed.id], params, say('why.to-etcd', { host: seed.name })),
  }
}

const decide = (input: PlanInput, seed: Member): RuleResult =>
  perMember(input, [seed], () => decideHost(input, seed))

/**
 * Migrates the first server from SQLite to etcd when the spec asks for it, after taking a snapshot. Any
 * pending restart happens first.
 */
export const growToEtcd: Rule = {
  independent: false,
  decide: (input) => {
    const seed = seedOf(input)
    return seed === undefined || !isToGrow(input) || needsRestart(input, seed)
      ? { kind: 'done' }
      : decide(input, seed)
  },
}
