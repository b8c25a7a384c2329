import { type HostId, type PlanInput, type VipPart } from '@drover/protocol'
import { isLeaving, type Member, membersOf } from '../servers/members.ts'

const serversBeside = (input: PlanInput, id: HostId): readonly string[] =>
  (Object.keys(input.settled.roles) as HostId[])
    .filter((other) => other !== id && input.settled.roles[other] === 'server' && !isLeaving(input, other))
    .flatMap((other) => input.settled.node[other]?.ip ?? [])

/** Returns a member's keepalived settings for the virtual IP, or null if it doesn't run keepalived. */
export const wantedVip = (input: PlanInput, { id, role }: Pick<Member, 'id' | 'role'>): VipPart | null => {
  const { vip } = input.spec
  const place = input.settled.node[id]
  return vip?.by !== 'keepalived' || role === 'agent' || place === undefined
    ? null
    : {
        address: vip.address,
        iface: place.iface,
        self: place.ip,
        peers: serversBeside(input, id).toSorted(),
      }
}

/** Returns the online servers that hold the virtual IP. An unreachable holder may be dead. */
export const vipHolders = (input: PlanInput): readonly Member[] =>
  membersOf(input, 'server').filter(({ own, online }) => own.vip.holds && online.value)

/** True if a server holds the virtual IP or the cluster has none. Predicted rounds assume that it is held. */
export const isVipHeld = (input: PlanInput): boolean =>
  input.spec.vip === undefined || input.isPredicted === true || vipHolders(input).length > 0
