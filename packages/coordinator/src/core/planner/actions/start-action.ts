import { type Action, type PlanInput, type Said, say } from '@drover/protocol'
import { makeAction } from './action.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { isAway } from '../servers/away.ts'
import { certificates, wantedCertificates } from '../rotations/certificates.ts'
import { startedServers } from '../servers/in-turn.ts'
import { joinUrl } from './host-config.ts'
import type { Member } from '../servers/members.ts'

const whyStart = (input: PlanInput, { id, role, name, own }: Member): Said => {
  const { seed } = input.settled
  const url = joinUrl(input, id) ?? ''
  if (role === 'agent') return say('why.start.agent', { url })
  if (id !== seed)
    return own.k3s?.wasActive === true
      ? say('why.start.member', { host: name })
      : say('why.start.join', { host: name, url })
  return say(own.k3s?.wasActive === true ? 'why.start.stopped' : 'why.start.first', { host: name })
}

/** True if an agent was started before a change to the settings that it inherits from the servers. */
export const isBehindServers = ({ settled }: PlanInput, { role, own: { k3s } }: Member): boolean =>
  role === 'agent' && k3s?.shared !== undefined && k3s.shared < (settled.shared ?? 0)

type WhyRestart = 'why.restart' | 'why.restart.shared' | 'why.restart.member' | 'why.restart.server'
type WhyRenew = 'why.renew' | 'why.renew.member' | 'why.renew.server'

const isAlone = (input: PlanInput): boolean => startedServers(input).length < 2

const whyRenew = (input: PlanInput, { role }: Member): WhyRenew => {
  if (role === 'agent') return 'why.renew'
  return isAlone(input) ? 'why.renew.server' : 'why.renew.member'
}

const whyRestart = (input: PlanInput, member: Member): WhyRestart | WhyRenew => {
  if (certificates.isBehind(input, member) && member.own.k3s?.current === true) return whyRenew(input, member)
  if (member.role === 'agent') return member.own.k3s?.current === true ? 'why.restart.shared' : 'why.restart'
  return isAlone(input) ? 'why.restart.server' : 'why.restart.member'
}

/**
 * Builds the action that starts or restarts k3s on a host. The params are the same each time, so a retry is
 * the same action.
 */
export const startAction = (input: PlanInput, member: Member, restart: boolean): Action => {
  const { incarnation, seed } = input.settled
  const initialises = member.role === 'server' && member.id === seed
  const again = say(whyRestart(input, member), { host: member.name })
  const params = {
    role: member.role,
    cluster: input.spec.cluster,
    incarnation,
    initialises,
    datastore: isOnEtcd(input) ? ('etcd' as const) : ('sqlite' as const),
    ...(member.role === 'server' || input.settled.shared === undefined
      ? {}
      : { shared: input.settled.shared }),
    ...(wantedCertificates(input) === 0 ? {} : { certificates: wantedCertificates(input) }),
  }
  return makeAction(['k3s.start', member.id], params, restart ? again : whyStart(input, member))
}

/**
 * True if k3s has run in this incarnation and its settings or certificates are outdated. A k3s that is
 * starting isn't restarted, but an agent that went offline while starting still counts as due.
 */
export const needsRestart = (input: PlanInput, member: Member): boolean => {
  const { k3s } = member.own
  return (
    k3s !== null &&
    k3s.wasActive &&
    k3s.incarnation === input.settled.incarnation &&
    (!k3s.current || isBehindServers(input, member) || certificates.isBehind(input, member)) &&
    (k3s.state !== 'starting' || isAway(input, member))
  )
}
