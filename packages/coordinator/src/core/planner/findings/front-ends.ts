import { type Finding, type PlanInput, say } from '@drover/protocol'
import { hasFirewall } from '../servers/left-on-host.ts'
import type { Member } from '../servers/members.ts'
import { finding } from './finding.ts'

const MERGED = { ufw: 'finding.front-end.ufw', firewalld: 'finding.front-end.firewalld' } as const

/** Reports what happens to a host's ufw or firewalld when Drover's firewall is added or removed. */
export const findFrontEnd = ({ spec }: PlanInput, member: Member): readonly Finding[] => {
  const { id, name: host, own } = member
  const { frontEnd, replaced } = own.firewall
  const left = frontEnd ?? replaced
  if (spec.firewall === undefined)
    return left !== undefined && hasFirewall(member)
      ? [finding('asks', say('finding.front-end.left', { host, frontEnd: left }), [id])]
      : []
  return frontEnd === undefined || hasFirewall(member) || spec.firewall.existing === 'replace'
    ? []
    : [finding('asks', say(MERGED[frontEnd], { host }), [id])]
}
