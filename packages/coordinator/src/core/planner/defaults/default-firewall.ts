// Decides whether a cluster gets the default firewall. A section without `admins` adds to that firewall.
import { createMessage, firewallOf, formatMessage, formatNameList, type HostId } from '@drover/protocol'
import { firewallReasonOf } from '@drover/protocol/net'
import type { FirewallSpec } from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import { checkCoordinatorAccess } from '../firewall/check-coordinator-access.ts'
import { checkFirewallRequirements } from '../firewall/check-firewall.ts'
import { resolveConfig } from '../resolve/resolve-config.ts'
import {
  type Choices,
  type DefaultsInput,
  type DefaultsReports,
  exposureOf,
  isNewCluster,
  mayAddDefaults,
  NO_CHOICES,
  type PlannedHost,
  plannedHostsOf,
} from './defaults-input.ts'
import { buildFirewall, type ListeningHost, withJoiningHosts } from './firewall-rules.ts'

const isLeftToDrover = ({ spec: { firewall } }: DefaultsInput): boolean =>
  firewall !== false && firewall?.admins === undefined

/**
 * A running cluster isn't blocked by its hosts' own firewalls, and those may close ports that Drover's would
 * open. So only its public hosts without any firewall count.
 */
const reasonOf = (input: DefaultsInput): string | null => {
  if (input.spec.firewall !== undefined) return 'the spec asks for one'
  const isExposed = (host: PlannedHost): boolean =>
    exposureOf(input, host).hasPublicAddress && (host.isJoining || host.own.firewall.inCharge === null)
  const hosts = plannedHostsOf(input).filter((host) => isNewCluster(input) || isExposed(host))
  return firewallReasonOf(hosts.map((host) => exposureOf(input, host)))
}

/** True if the plan must not go on without the firewall. A running cluster can wait for it. */
const isRequired = (input: DefaultsInput): boolean =>
  isNewCluster(input) ||
  input.spec.firewall !== undefined ||
  (!input.keepsDefaults &&
    plannedHostsOf(input).some((host) => host.isJoining && exposureOf(input, host).hasPublicAddress))

const getsNewFirewall = (input: DefaultsInput): boolean =>
  isLeftToDrover(input) &&
  firewallOf(input.approved) === undefined &&
  reasonOf(input) !== null &&
  (isRequired(input) || mayAddDefaults(input))

type Questions = { readonly listeners: readonly HostId[]; readonly needsServedPorts: boolean }

/** Returns the reports that {@link chooseFirewall} needs. */
export const firewallQuestionsOf = (input: DefaultsInput): Questions => {
  const isNew = getsNewFirewall(input)
  const isKept = isLeftToDrover(input) && firewallOf(input.approved) !== undefined
  return {
    listeners: plannedHostsOf(input).flatMap(({ id, isJoining }) =>
      isNew || (isKept && isJoining) ? id : [],
    ),
    needsServedPorts: isNew && !isNewCluster(input),
  }
}

/** Returns the hosts with their reports, or why one has none. */
const listeningHostsOf = (
  input: DefaultsInput,
  reports: DefaultsReports,
): readonly ListeningHost[] | string => {
  const asked = new Set(firewallQuestionsOf(input).listeners)
  const hosts: ListeningHost[] = []
  for (const host of plannedHostsOf(input).filter(({ id }) => asked.has(id))) {
    const report = reports.listeners.get(host.id) ?? "it wasn't asked"
    if (typeof report === 'string') return `the ports that ${host.name} listens on are unknown: ${report}`
    hosts.push({ ...host, ...report })
  }
  return hosts
}

const withSection = (base: FirewallSpec, section: FirewallSpec | undefined): FirewallSpec =>
  section === undefined
    ? base
    : {
        ...base,
        ...section,
        // Without `admins`, a port 22 may only be the schema's default.
        ssh: [...new Set([...base.ssh, ...section.ssh])],
        expose: [...base.expose, ...section.expose.filter(({ byDefault }) => byDefault !== true)],
      }

/** Drover's own rules stay. A firewall that has none was written by the user, and stays whole. */
const keptPartOf = (approved: FirewallSpec): FirewallSpec => {
  const own = approved.expose.filter(({ byDefault }) => byDefault === true)
  return {
    ...approved,
    expose: own.length > 0 ? own : approved.expose.map((rule) => ({ ...rule, byDefault: true })),
  }
}

const findBlocker = (input: DefaultsInput, firewall: FirewallSpec): string | undefined => {
  const planned = { ...input, spec: { ...input.spec, firewall } }
  const { resolved } = resolveConfig(planned)
  const error = [
    ...checkFirewallRequirements({ ...planned, resolved }),
    ...checkCoordinatorAccess(planned, resolved),
  ].find(({ level }) => level === 'fatal')
  return error && formatMessage(error.said)
}

const blocked = (input: DefaultsInput, why: string): Choices => ({
  values: [],
  findings: [
    finding(isRequired(input) ? 'fatal' : 'asks', createMessage('finding.default-firewall-blocked', { why })),
  ],
})

const keepFirewall = (input: DefaultsInput, approved: FirewallSpec, reports: DefaultsReports): Choices => {
  const section = firewallOf(input.spec)
  const hosts = listeningHostsOf(input, reports)
  const kept = withJoiningHosts(keptPartOf(approved), typeof hosts === 'string' ? [] : hosts)
  const unknown =
    typeof hosts === 'string' ? [createMessage('finding.default-firewall-blocked', { why: hosts })] : []
  return {
    values: [{ path: ['firewall'], value: withSection(kept, section) }],
    findings: [
      ...unknown.map((message) => finding('fatal', message)),
      ...(section === undefined ? [finding('note', createMessage('default.firewall-kept'))] : []),
    ],
  }
}

const newFirewall = (input: DefaultsInput, reports: DefaultsReports): Choices => {
  const hosts = listeningHostsOf(input, reports)
  if (typeof hosts === 'string') return blocked(input, hosts)
  if (reports.otherNodes.length > 0)
    return blocked(
      input,
      `it would cut off ${formatNameList(reports.otherNodes)}, which Drover doesn't manage`,
    )
  const served = isNewCluster(input) ? { ports: [] } : reports.served
  if (typeof served === 'string') return blocked(input, `the ports that it serves are unknown: ${served}`)
  const built = buildFirewall(input, { hosts, served: served.ports, reason: reasonOf(input) ?? '' })
  if (typeof built === 'string') return blocked(input, built)
  const value = withSection(built.firewall, firewallOf(input.spec))
  // A required firewall's errors are those of the plan.
  const blocker = isRequired(input) ? undefined : findBlocker(input, value)
  return blocker === undefined
    ? { values: [{ path: ['firewall'], value }], findings: built.findings }
    : blocked(input, blocker)
}

export const chooseFirewall = (input: DefaultsInput, reports: DefaultsReports): Choices => {
  if (!isLeftToDrover(input)) return NO_CHOICES
  const approved = firewallOf(input.approved)
  if (approved !== undefined) return keepFirewall(input, approved, reports)
  return getsNewFirewall(input) ? newFirewall(input, reports) : NO_CHOICES
}
