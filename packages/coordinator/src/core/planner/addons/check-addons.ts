import { type AddonSpec, createMessage, type Finding, parseCidr, type PlannerInput } from '@drover/protocol'
import { type AddressPool, checkPoolIsFree, parseAddressPool, managedAddonsOf } from '@drover/protocol/spec'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { checkLonghorn } from './check-longhorn.ts'
import { desiredLabelsAndTaints } from '../desired-state/node-labels.ts'
import { isTraefikBoundToRole } from './traefik.ts'

/** Returns the network of a member's node address, or null if the host hasn't reported it. */
const networkOf = ({ resolved }: PlannerInput, { id, measured }: Member): string | null => {
  const ip = resolved.node[id]?.ip
  const own = measured?.value.addresses.find((address) => address.ip === ip)
  return own === undefined ? null : `${own.ip}/${String(own.prefix)}`
}

const isWithin = (pool: AddressPool, network: string): boolean => {
  const cidr = parseCidr(network)
  if (cidr === null || cidr.family !== pool.family) return false
  const free = BigInt((cidr.family === 4 ? 32 : 128) - cidr.prefix)
  return pool.first >> free === cidr.base >> free && pool.last >> free === cidr.base >> free
}

/** Returns the addresses already in use, each with its owner. */
const addressesInUse = (
  input: PlannerInput,
  members: readonly Member[],
): readonly (readonly [string, string])[] => [
  ...members.flatMap(({ id, name }) => {
    const ip = input.resolved.node[id]?.ip
    return ip === undefined ? [] : [[ip, name] as const]
  }),
  ...members.flatMap(({ measured }) => {
    const gateway = /\bvia (\S+)/.exec(measured?.value.defaultEvidence ?? '')?.[1]
    return gateway === undefined ? [] : [[gateway, 'the router'] as const]
  }),
  [input.spec.vip?.address ?? input.resolved.apiEndpoint, 'the API endpoint'],
]

const checkPool = (input: PlannerInput, text: string): readonly Finding[] => {
  const pool = parseAddressPool(text)
  if (pool === null) return []
  const members = remainingMembersOf(input)
  const taken = checkPoolIsFree(text, addressesInUse(input, members))
  if (taken.length > 0) return taken
  const reported = members.flatMap((member) => {
    const network = networkOf(input, member)
    return network === null ? [] : [{ member, network }]
  })
  const outside = reported.filter(({ network }) => !isWithin(pool, network))
  if (outside.length === 0) return []
  const args = { pool: text, hosts: outside.map(({ member }) => member.name).join(', ') }
  const on = outside.map(({ member }) => member.id)
  return outside.length === reported.length
    ? [
        finding(
          'fatal',
          createMessage('finding.pool-outside', {
            ...args,
            networks: [...new Set(reported.map(({ network }) => network))].join(', '),
          }),
        ),
      ]
    : [finding('asks', createMessage('finding.pool-partly', args), on)]
}

/**
 * Checks that load balancer pools are unused and inside the hosts' network, and that hosts meet Longhorn's
 * requirements.
 */
export const checkAddonRequirements = (input: PlannerInput): readonly Finding[] =>
  (input.spec.addons ?? []).flatMap((addon) => [
    ...(addon.pool ?? []).flatMap((text) => checkPool(input, text)),
    ...(addon.name === 'longhorn'
      ? remainingMembersOf(input).flatMap((member) => checkLonghorn(input, member))
      : []),
  ])

const EXCLUDED_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

const mentions = ({ values = {} }: AddonSpec, key: string): boolean =>
  JSON.stringify(values).includes(`"${key}"`)

const isInstalled = (input: PlannerInput, { name }: AddonSpec): boolean =>
  remainingMembersOf(input, 'server').some(({ own }) => Object.hasOwn(own.manifests, name))

const checkTaints = (input: PlannerInput, addon: AddonSpec): readonly Finding[] => {
  const isTainted = remainingMembersOf(input).every(({ id }) =>
    desiredLabelsAndTaints(input, id).taints.some((taint) => !taint.endsWith(':PreferNoSchedule')),
  )
  if (!isTainted) return []
  // Longhorn creates most of its pods itself, with the tolerations of a setting.
  if (addon.name === 'longhorn' && mentions(addon, 'tolerations') && !mentions(addon, 'taintToleration'))
    return [finding('asks', createMessage('finding.longhorn-tainted', {}))]
  if (mentions(addon, 'tolerations')) return []
  return [
    finding(
      isInstalled(input, addon) ? 'asks' : 'fatal',
      createMessage('finding.addon-tainted', { name: addon.name }),
    ),
  ]
}

const checkAnnouncers = (input: PlannerInput, addon: AddonSpec): readonly Finding[] => {
  const isExcluded = remainingMembersOf(input).every(({ id }) =>
    desiredLabelsAndTaints(input, id).labels.some((label) => label.startsWith(`${EXCLUDED_LABEL}=`)),
  )
  return isExcluded && !mentions(addon, 'ignoreExcludeLB')
    ? [finding('asks', createMessage('finding.metallb-excluded', { label: EXCLUDED_LABEL }))]
    : []
}

/**
 * Refuses to install the Traefik add-on if another IngressClass is in its way. The add-on turns off k3s's
 * Traefik first, so a failed install would leave the cluster without an ingress.
 */
const checkIngressClass = (input: PlannerInput, addon: AddonSpec): readonly Finding[] =>
  !isInstalled(input, addon) &&
  !mentions(addon, 'ingressClass') &&
  remainingMembersOf(input, 'server').some(
    ({ measured }) => measured?.value.traits?.foreignIngressClass === true,
  )
    ? [finding('fatal', createMessage('finding.ingress-class-taken', {}))]
    : []

/** Checks that the built-in add-ons have hosts to work on, and that no object is in their way. */
export const checkAddonPlacement = (input: PlannerInput): readonly Finding[] =>
  (remainingMembersOf(input).length === 0 ? [] : managedAddonsOf(input.spec)).flatMap((addon) => {
    if (addon.name === 'metallb') return checkAnnouncers(input, addon)
    if (addon.name === 'longhorn') return checkTaints(input, addon)
    if (addon.name !== 'traefik') return []
    return [
      ...(isTraefikBoundToRole(input.spec) ? [] : checkTaints(input, addon)),
      ...checkIngressClass(input, addon),
    ]
  })
