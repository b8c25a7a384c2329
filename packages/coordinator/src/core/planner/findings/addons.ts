import { type Finding, parseCidr, type PlanInput, say } from '@drover/protocol'
import { isInPool, type Pool, poolOf } from '../../spec/pool.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { finding } from './finding.ts'
import { findLonghorn } from './longhorn.ts'

/** Returns the network of a member's node address, or null if the host hasn't reported it. */
const networkOf = ({ settled }: PlanInput, { id, measured }: Member): string | null => {
  const ip = settled.node[id]?.ip
  const own = measured?.value.addresses.find((address) => address.ip === ip)
  return own === undefined ? null : `${own.ip}/${String(own.prefix)}`
}

const isWithin = (pool: Pool, network: string): boolean => {
  const cidr = parseCidr(network)
  if (cidr === null || cidr.family !== pool.family) return false
  const free = BigInt((cidr.family === 4 ? 32 : 128) - cidr.prefix)
  return pool.first >> free === cidr.base >> free && pool.last >> free === cidr.base >> free
}

/** Returns the addresses already in use, each with its owner. */
const takenIn = (input: PlanInput, members: readonly Member[]): readonly (readonly [string, string])[] => [
  ...members.flatMap(({ id, name }) => {
    const ip = input.settled.node[id]?.ip
    return ip === undefined ? [] : [[ip, name] as const]
  }),
  ...members.flatMap(({ measured }) => {
    const gateway = /\bvia (\S+)/.exec(measured?.value.defaultEvidence ?? '')?.[1]
    return gateway === undefined ? [] : [[gateway, 'the router'] as const]
  }),
  [input.spec.vip?.address ?? input.settled.apiEndpoint, 'the API endpoint'],
]

const judgePool = (input: PlanInput, text: string): readonly Finding[] => {
  const pool = poolOf(text)
  if (pool === null) return []
  const members = stayersOf(input)
  const taken = takenIn(input, members).find(([ip]) => isInPool(pool, ip))
  if (taken !== undefined)
    return [finding('fatal', say('finding.pool-taken', { pool: text, ip: taken[0], whose: taken[1] }))]
  const told = members.flatMap((member) => {
    const network = networkOf(input, member)
    return network === null ? [] : [{ member, network }]
  })
  const outside = told.filter(({ network }) => !isWithin(pool, network))
  if (outside.length === 0) return []
  const about = { pool: text, hosts: outside.map(({ member }) => member.name).join(', ') }
  const on = outside.map(({ member }) => member.id)
  return outside.length === told.length
    ? [
        finding(
          'fatal',
          say('finding.pool-outside', {
            ...about,
            networks: [...new Set(told.map(({ network }) => network))].join(', '),
          }),
        ),
      ]
    : [finding('asks', say('finding.pool-partly', about), on)]
}

/**
 * Checks that load balancer pools are unused and inside the hosts' network, and that hosts meet Longhorn's
 * requirements.
 */
export const findAddons = (input: PlanInput): readonly Finding[] =>
  (input.spec.addons ?? []).flatMap(({ name, pool = [] }) => [
    ...pool.flatMap((text) => judgePool(input, text)),
    ...(name === 'longhorn' ? stayersOf(input).flatMap(findLonghorn) : []),
  ])
