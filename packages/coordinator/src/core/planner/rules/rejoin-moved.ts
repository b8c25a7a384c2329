import { type PlanInput, type Rule, type RuleResult, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { removeMemberAction } from '../actions/leave-actions.ts'
import { takeAction } from '../actions/take-action.ts'
import { freeName, isHeld } from '../requests.ts'
import { promoterOf, votelessBeside } from '../servers/in-turn.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { movedFrom } from '../servers/moved.ts'
import { waitMember } from '../waits/wait.ts'
import { perMember } from './per-member.ts'

const decide = (input: PlanInput, mover: Member, had: string): RuleResult => {
  const by = promoterOf(input, mover.id)
  const [silent] = votelessBeside(input, mover.id).filter((server) => movedFrom(input, server) === null)
  if (by === undefined || silent !== undefined)
    return perMember(input, [silent ?? mover], (server) => ({ wait: waitMember(server) }))
  const { spec, settled } = input
  const why = say('why.moved', { host: mover.name, had, ip: settled.node[mover.id]?.ip ?? '' })
  const name = freeName(input, `before-move-${had.replaceAll(/[.:]+/g, '-')}-${String(settled.incarnation)}`)
  if (!isHeld(input, name))
    return perMember(input, [by], () => ({ action: takeAction(input, by, { name, why }) }))
  if (mover.own.k3s?.datastore !== 'etcd')
    return perMember(input, [by], () => ({
      action: removeMemberAction({ input, leaver: mover, by }, 'any', why),
    }))
  const params = { cluster: spec.cluster, incarnation: settled.incarnation, ip: had }
  return perMember(input, [mover], () => ({ action: makeAction(['etcd.leave', mover.id], params, why) }))
}

/**
 * An etcd member can't change its address in place. After a snapshot, the server leaves etcd and another
 * server removes its member. It then joins like a new server.
 */
export const rejoinMoved: Rule = {
  independent: false,
  decide: (input) => {
    const [first] = stayersOf(input, 'server').flatMap((server) => {
      const had = movedFrom(input, server)
      return had === null ? [] : [decide(input, server, had)]
    })
    return first ?? { kind: 'done' }
  },
}
