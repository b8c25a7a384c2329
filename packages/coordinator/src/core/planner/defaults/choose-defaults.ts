// Chooses the protections that a spec omits. They are written into the plan's spec, so they stay fixed after
// its approval, and an automatic run, which starts from the approved spec, never brings a new one.
import { type ClusterSpec, createMessage, formatNameList } from '@drover/protocol'
import { needsWireguard } from '@drover/protocol/net'
import { hostSettingsOf, k3sOptionsFor, namedBackendOf, podNetworkOf } from '@drover/protocol/spec'
import { firstReleaseWith } from '@drover/protocol/systems'
import { valueAt, withValueAt } from '../cluster-state/spec-path.ts'
import { finding } from '../finding.ts'
import { isAboutShutdown } from '../kubelet/check-settings.ts'
import { usersKubeletSettings } from '../kubelet/users-settings.ts'
import { canBeStandalone } from '../resolve/network/standalone.ts'
import { chooseAnonymousAccess } from './default-anonymous-access.ts'
import { chooseFirewall } from './default-firewall.ts'
import { chooseOptions } from './default-options.ts'
import {
  type Choices,
  type DefaultsInput,
  type DefaultsReports,
  exposureOf,
  isNewCluster,
  mayAddDefaults,
  NO_CHOICES,
  plannedHostsOf,
} from './defaults-input.ts'

const hasKubeletDropIns = ({ spec }: DefaultsInput): boolean =>
  firstReleaseWith('kubelet drop-ins', spec.k3s.version) === null

const hasOwnShutdownSettings = (input: DefaultsInput): boolean =>
  plannedHostsOf(input).some((host) =>
    usersKubeletSettings(input.spec, host, input.resolved.roles[host.id] ?? 'agent').some(({ name }) =>
      isAboutShutdown(name),
    ),
  )

/** It stays true of a cluster that has shrunk to one host, whose Node then keeps its address. */
const isForSeveralHosts = (input: DefaultsInput): boolean =>
  Object.keys(input.resolved.roles).length > 1 ||
  (input.spec.workloadFailover === undefined && input.approved?.workloadFailover === true)

/** A standalone Node has an address of Drover's, which would override a choice of the user's. */
const suitsStandalone = (input: DefaultsInput): boolean => {
  const { spec } = input
  const hosts = plannedHostsOf(input)
  const name = hosts[0]?.name ?? ''
  const ownChoices = [
    spec.vip,
    spec.network.external,
    hostSettingsOf(spec, name).address,
    k3sOptionsFor(spec, 'server', name)['node-external-ip'],
  ]
  return (
    !isForSeveralHosts(input) &&
    canBeStandalone(spec, hosts.length) &&
    podNetworkOf(spec).backend !== 'none' &&
    ownChoices.every((one) => one === undefined)
  )
}

/** Returns the default of each field on these hosts, which is undefined where it doesn't apply. */
const DEFAULTS = {
  'network.followAddresses': () => true,
  'network.standalone': (input) => (suitsStandalone(input) ? true : undefined),
  workloadFailover: (input) => (isForSeveralHosts(input) ? true : undefined),
  reserveMemory: (input) => (hasKubeletDropIns(input) ? true : undefined),
  shutdownGraceSeconds: (input) =>
    hasKubeletDropIns(input) && !hasOwnShutdownSettings(input) ? 60 : undefined,
} satisfies Record<string, (input: DefaultsInput) => number | true | undefined>

type Field = keyof typeof DEFAULTS

const REASONS = {
  'network.followAddresses': 'default.follow-addresses',
  'network.standalone': 'default.standalone',
  workloadFailover: 'default.failover',
  reserveMemory: 'default.reserve',
  shutdownGraceSeconds: 'default.shutdown',
} as const

const chooseFields = (input: DefaultsInput, { reserveObstacle }: DefaultsReports): Choices => {
  const mayAdd = mayAddDefaults(input)
  const omitted = (Object.keys(DEFAULTS) as Field[])
    .map((field) => ({ field, path: field.split('.') }))
    .filter(({ path }) => valueAt(input.spec, path) === undefined)
    .map(({ field, path }) => {
      const wanted = DEFAULTS[field](input)
      const approved = valueAt(input.approved, path)
      const isObstructed = field === 'reserveMemory' && reserveObstacle !== undefined
      const mayChange =
        (mayAdd && !isObstructed) || (input.previous === null && field === 'network.followAddresses')
      return { field, path, value: mayChange ? wanted : approved, isNew: wanted !== approved, wanted }
    })
  const wanted = omitted.filter((one) => one.isNew && one.wanted !== undefined)
  const postponed = wanted.filter((one) => one.value !== one.wanted).map(({ field }) => field)
  const messages = [
    ...wanted.filter((one) => one.value === one.wanted).map(({ field }) => createMessage(REASONS[field])),
    ...(postponed.length === 0 || input.keepsDefaults
      ? []
      : [
          reserveObstacle === undefined
            ? createMessage('default.postponed', { fields: formatNameList(postponed) })
            : createMessage('default.reserve-postponed', { why: reserveObstacle }),
        ]),
  ]
  return {
    values: omitted.filter(({ value }) => value !== undefined),
    findings: messages.map((message) => finding('note', message)),
  }
}

/** A change of the backend interrupts the pod network, so only a new cluster gets WireGuard by itself. */
const chooseFlannel = (input: DefaultsInput): Choices => {
  const { spec, approved } = input
  if (namedBackendOf(spec) !== undefined) return NO_CHOICES
  const path = ['network', 'flannel']
  const backend = approved && namedBackendOf(approved)
  if (backend === 'wireguard-native' || backend === 'host-gw')
    return {
      values: [{ path, value: backend }],
      findings: [finding('note', createMessage('default.flannel-kept', { backend }))],
    }
  return isNewCluster(input) && needsWireguard(plannedHostsOf(input).map((host) => exposureOf(input, host)))
    ? {
        values: [{ path, value: 'wireguard-native' }],
        findings: [finding('note', createMessage('default.wireguard'))],
      }
    : NO_CHOICES
}

export const withChoices = (spec: ClusterSpec, { values }: Choices): ClusterSpec =>
  values.reduce((result, { path, value }) => withValueAt(result, path, value), spec)

const merge = (all: readonly Choices[]): Choices => ({
  values: all.flatMap(({ values }) => values),
  findings: all.flatMap(({ findings }) => findings),
})

export const chooseDefaults = (input: DefaultsInput, reports: DefaultsReports): Choices => {
  const first = merge([
    chooseFields(input, reports),
    chooseFlannel(input),
    chooseOptions(input),
    chooseAnonymousAccess(input),
  ])
  // The firewall's ports depend on flannel's backend.
  return merge([first, chooseFirewall({ ...input, spec: withChoices(input.spec, first) }, reports)])
}
