import { type PlanInput, say, type Wait } from '@drover/protocol'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { isAway } from '../servers/away.ts'
import { type Member, seedOf, stayersOf } from '../servers/members.ts'
import { LIMITS, waitApi, waitOrder } from '../waits/wait.ts'
import { isStarting } from '../servers/under-way.ts'

/** True if the host's k3s has been started with the spec's version. */
export const isUpgraded = ({ spec }: PlanInput, { own: { k3s } }: Member): boolean =>
  k3s?.runs === spec.k3s.version

/**
 * True once the host's Node shows the version that was started. After a restart it shows the old status for a
 * while.
 */
const showsIt = ({ own: { k3s }, heard: { kubelet = null } }: Member): boolean =>
  kubelet === null || kubelet === k3s?.runs

/** True if the host's k3s is running, and its Node is healthy and shows the running version. */
export const isUp = (member: Member): boolean =>
  member.own.k3s?.state === 'active' && member.heard.node !== 'notReady' && showsIt(member)

const waitUpgraded = ({ spec: { k3s } }: PlanInput, { id, own, heard }: Member): Wait => ({
  key: `upgraded@${id}`,
  reason: say('wait.upgraded', { version: k3s.version }),
  on: [id],
  endsWhen: say('wait.upgraded.ends', { version: k3s.version }),
  limit: LIMITS.node,
  assume: {
    hosts: {
      [id]: {
        ...(own.k3s === null ? {} : { k3s: { ...own.k3s, state: 'active' } }),
        node: heard.node === 'cordoned' ? 'cordoned' : 'ready',
        kubelet: k3s.version,
      },
    },
  },
})

/** Waits until the pods that were ready on a host before its upgrade are ready again. */
const waitPods = ({ id, own: { latePods } }: Member): readonly Wait[] =>
  latePods?.length === 0
    ? []
    : [
        {
          key: `pods@${id}`,
          reason:
            latePods === null ? say('wait.pods.unknown') : say('wait.pods', { pods: latePods.join(', ') }),
          on: [id],
          endsWhen: say('wait.pods.ends'),
          limit: LIMITS.node,
          assume: { hosts: { [id]: { latePods: [] } } },
        },
      ]

/**
 * Returns the agents that went offline after their upgrade and can be ignored. If they outnumber the healthy
 * upgraded agents, the new version may be the cause and none is ignored.
 */
const silentSince = (input: PlanInput, upgraded: readonly Member[]): readonly Member[] => {
  const agents = upgraded.filter(({ role }) => role === 'agent')
  const silent = agents.filter((agent) => isAway(input, agent))
  return silent.length <= agents.filter((agent) => !silent.includes(agent) && isUp(agent)).length
    ? silent
    : []
}

/** Waits for servers' start orders, because a starting server may vote long before it is up. */
const awaitServers = (input: PlanInput): readonly Wait[] =>
  input.open
    .filter(({ host, key }) => key.startsWith('k3s.start@') && input.settled.roles[host] === 'server')
    .map((order) => waitOrder(order, input.view.hosts[order.host]))

/**
 * Returns the waits before the next host is upgraded: each upgraded host must be up with its pods, and the
 * API must respond. With `isLast`, no host follows, so only Nodes that show the old version are awaited.
 * Starting agents have their own waits.
 */
export const awaitUpgraded = (input: PlanInput, isLast: boolean): readonly Wait[] => {
  const upgraded = stayersOf(input).filter(
    (member) => isUpgraded(input, member) && !isStarting(input, member.id),
  )
  const isLate = (member: Member): boolean =>
    isLast ? !showsIt(member) : !isUp(member) || member.heard.drained === true
  const silent = silentSince(input, upgraded)
  const late = upgraded.filter((member) => isLate(member) && !silent.includes(member))
  const seed = seedOf(input)
  const isApiAwaited = !isLast && upgraded.length > 0 && seed !== undefined && !isApiUp(input)
  return [
    ...(isLast ? [] : awaitServers(input)),
    ...(isApiAwaited ? [waitApi(speakerOf(input, seed))] : []),
    ...late.map((member) => waitUpgraded(input, member)),
    ...(isLast
      ? []
      : upgraded.filter((one) => !late.includes(one) && !silent.includes(one)).flatMap(waitPods)),
  ]
}
